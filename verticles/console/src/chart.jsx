// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'
import { formatTime } from './units.js'

const HEIGHT = 130
const dark = matchMedia('(prefers-color-scheme: dark)')

const SHORT_SECONDS = 600

const clock = (plot, values) => values.map(value => formatTime(value * 1000, values.at(-1) - values[0] < SHORT_SECONDS))

function options(element, lines, format) {
  const style = getComputedStyle(element)
  const colour = name => style.getPropertyValue(name)
  const axis = {
    stroke: colour('--quiet'),
    grid: { stroke: colour('--edge'), width: 1 },
    ticks: { show: false },
    font: '12px system-ui, sans-serif'
  }
  return {
    width: element.clientWidth,
    height: HEIGHT,
    legend: { show: false },
    cursor: { y: false, points: { size: 6 }, sync: { key: 'time' }, drag: { x: false, y: false } },
    scales: { y: { range: (plot, low, high) => [0, high > 0 ? high * 1.08 : 1] } },
    axes: [
      { ...axis, values: clock, grid: { show: false }, space: 70, size: 24 },
      { ...axis, values: (plot, values) => values.map(value => format(value)), size: 62, space: 36 }
    ],
    series: [
      {},
      ...lines.map((line, i) => ({
        stroke: colour(i === 0 ? '--accent' : '--second'),
        fill: i === 0 ? colour('--accent-faint') : undefined,
        dash: i > 1 ? [4, 4] : undefined,
        width: 1.5,
        points: { show: false }
      }))
    ]
  }
}

/**
 * Time series chart. The legend shows the latest or hovered values.
 *
 * @param times epoch milliseconds
 * @param lines series, each with a name and values; null marks a missing value
 */
export function Chart({ title, times, lines, format }) {
  const element = useRef()
  const values = useRef([])
  const clockText = useRef()
  const plot = useRef()
  const data = [times.map(time => time / 1000), ...lines.map(line => line.values)]

  const showStatus = at => {
    values.current.forEach((output, i) => {
      const value = data.length > i + 1 ? data[i + 1][at] : undefined
      if (output) {
        output.textContent = value === null || value === undefined ? '–' : format(value)
      }
    })
    if (clockText.current) {
      clockText.current.textContent = at < times.length - 1 ? formatTime(times[at]) : 'now'
    }
  }
  const showStatusRef = useRef()
  const latest = useRef()
  showStatusRef.current = showStatus
  latest.current = data

  useEffect(() => {
    const own = element.current
    const createPlot = () => {
      plot.current?.destroy()
      plot.current = new uPlot(
        {
          ...options(own, lines, format),
          hooks: { setCursor: [({ cursor, data: [all] }) => showStatusRef.current(cursor.idx ?? all.length - 1)] }
        },
        latest.current,
        own
      )
    }
    createPlot()
    const observer = new ResizeObserver(() => plot.current?.setSize({ width: own.clientWidth, height: HEIGHT }))
    observer.observe(own)
    dark.addEventListener('change', createPlot)
    return () => {
      observer.disconnect()
      dark.removeEventListener('change', createPlot)
      plot.current.destroy()
      plot.current = undefined
    }
  }, [lines.map(line => line.name).join()])

  useEffect(() => {
    plot.current.setData(data)
    if (plot.current.cursor.idx === null || plot.current.cursor.idx === undefined) {
      showStatus(times.length - 1)
    }
  })

  return (
    <figure class="chart">
      <figcaption>
        <h2>{title}</h2>
        <span class="when" ref={clockText} />
        <ul>
          {lines.map((line, i) => (
            <li key={line.name} class={`line-${Math.min(i, 2)}`}>
              <b
                ref={output => {
                  values.current[i] = output
                }}
              />{' '}
              {line.name}
            </li>
          ))}
        </ul>
      </figcaption>
      <div ref={element} aria-hidden="true" />
    </figure>
  )
}
