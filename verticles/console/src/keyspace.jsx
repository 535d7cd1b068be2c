// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Key space heat map: each segment's key range and write rate over time.

import { useEffect, useRef, useState } from 'preact/hooks'
import { choose } from './address.js'
import { changes, describeChange, segmentLifetimes, short } from './changes.js'
import { Choice } from './components.jsx'
import { formatTime, perSecond } from './units.js'

const HEIGHT = 300

/** Height of the total throughput chart above the heat map. */
const TOTAL = 44
const GAP = 8

const SPANS = { 600: '10 min', 3600: '1 h', 172800: '2 days', 5184000: '60 days' }
const MAX_MARKS = 60
const MIN_DRAG = 6
const MINUTE = 60_000

const HEAT = {
  light: [
    [236, 242, 243],
    [176, 216, 222],
    [92, 170, 183],
    [24, 116, 133],
    [8, 58, 70]
  ],
  dark: [
    [29, 40, 45],
    [28, 68, 78],
    [38, 112, 126],
    [95, 184, 202],
    [214, 245, 250]
  ]
}

const dark = matchMedia('(prefers-color-scheme: dark)')

/** Maps a fraction of the peak rate to a colour. The square root keeps low rates distinct from zero. */
function colour(part) {
  const scale = dark.matches ? HEAT.dark : HEAT.light
  const place = Math.sqrt(Math.min(1, part)) * (scale.length - 1)
  const i = Math.min(scale.length - 2, Math.floor(place))
  return `rgb(${scale[i].map((from, channel) => Math.round(from + (scale[i + 1][channel] - from) * (place - i))).join()})`
}

/**
 * Returns a segment's write rate per step. Timestamps have one-second resolution only for the last minute, so older steps
 * are averaged per minute.
 */
function rates(lifetime, bytes, { from, step, now }) {
  const parts = []
  const minutes = new Map()
  for (let i = 0; i < bytes.length; i++) {
    const begin = Math.max(lifetime.begin, from + i * step)
    const end = Math.min(lifetime.end, from + (i + 1) * step, now)
    if (end > begin) {
      const minute = step < MINUTE && end < now - MINUTE ? Math.floor((from + i * step) / MINUTE) : -1 - i
      const sum = minutes.get(minute) ?? { bytes: 0, millis: 0 }
      sum.bytes += bytes[i]
      sum.millis += end - begin
      minutes.set(minute, sum)
      parts.push({ i, begin, end, sum })
    } else if (bytes[i] > 0 && parts.length > 0) {
      // Data that was in flight when the segment was replaced.
      parts.at(-1).sum.bytes += bytes[i]
    }
  }
  // Use a minimum duration so that one event block in a new step does not cause a spike.
  return parts.map(({ i, begin, end, sum }) => ({
    i,
    begin,
    end,
    rate: (sum.bytes / Math.max(sum.millis, step / 2)) * 1000
  }))
}

/** Builds the heat map model in units of time, key and rate. */
function buildHeatMap({ from, to, epochs, writes }) {
  const step = writes.stepSeconds * 1000
  const now = to
  const written = new Map(writes.segments.map(({ segment, bytes }) => [segment, bytes]))
  const none = Array(Math.floor((to - writes.from) / step) + 1).fill(0)
  const columns = none.map(() => 0)
  const segments = segmentLifetimes(epochs, now).map(lifetime => {
    const parts = rates(lifetime, written.get(lifetime.segment) ?? none, { from: writes.from, step, now })
    parts.forEach(({ i, rate, begin, end }) => {
      columns[i] += (rate * (end - begin)) / Math.max(step / 2, Math.min(step, now - (writes.from + i * step)))
    })
    return { ...lifetime, parts }
  })
  const highest = Math.max(1, ...segments.flatMap(({ parts }) => parts.map(({ rate }) => rate)))
  return { from, to, step, begin: writes.from, segments, columns, highest, maximum: Math.max(1, ...columns) }
}

function draw(canvas, { from, to, step, begin, segments, columns, highest, maximum }, [low, high]) {
  const scale = devicePixelRatio || 1
  const width = canvas.clientWidth
  canvas.width = width * scale
  canvas.height = (TOTAL + GAP + HEIGHT) * scale
  const context = canvas.getContext('2d')
  const style = getComputedStyle(canvas)
  context.scale(scale, scale)
  const x = time => ((time - from) / (to - from)) * width
  const y = key => TOTAL + GAP + ((key - low) / (high - low)) * HEIGHT
  context.fillStyle = style.getPropertyValue('--accent')
  columns.forEach((rate, i) => {
    const left = Math.max(0, x(begin + i * step))
    const tall = (rate / maximum) * TOTAL
    context.fillRect(left, TOTAL - tall, Math.max(1, Math.min(width, x(begin + (i + 1) * step)) - left - 0.5), tall)
  })
  context.beginPath()
  context.rect(0, TOTAL + GAP, width, HEIGHT)
  context.clip()
  segments.forEach(segment => {
    const top = y(segment.low)
    const tall = y(segment.high) - top
    segment.parts.forEach(part => {
      context.fillStyle = colour(part.rate / highest)
      const left = x(part.begin)
      // Overlap the next cell slightly to avoid subpixel gaps.
      context.fillRect(left, top, x(part.end) - left + 0.6, tall)
    })
  })
  context.fillStyle = style.getPropertyValue('--ground')
  segments.forEach(segment => {
    const line = tall => context.fillRect(x(segment.begin), tall - 0.5, x(segment.end) - x(segment.begin), 1)
    line(y(segment.high))
    if (segment.begin > from) {
      context.fillRect(x(segment.begin) - 0.5, y(segment.low), 1.5, y(segment.high) - y(segment.low))
    }
  })
}

const percent = part => `${(part * 100).toFixed(3)}%`

/** Lists the current segments next to the heat map, aligned with their key ranges. */
function CurrentSegments({ segments, low, high }) {
  return (
    <ol class="now" aria-label="Current segments">
      {segments
        .filter(one => one.high > low && one.low < high)
        .map(one => {
          const top = Math.max(0, (one.low - low) / (high - low))
          const tall = Math.min(1, (one.high - low) / (high - low)) - top
          const pixels = tall * HEIGHT
          return (
            <li
              key={one.segment}
              style={{ top: percent(top), height: percent(tall) }}
              title={`${one.segment}, keys ${one.low.toFixed(4)} to ${one.high.toFixed(4)}`}
            >
              {pixels >= 15 && (
                <>
                  <b>{short(one.segment)}</b> <span>{one.rate === undefined ? '' : perSecond(one.rate)}</span>
                </>
              )}
            </li>
          )
        })}
    </ol>
  )
}

function ticks(from, to) {
  return [0, 0.25, 0.5, 0.75, 1].map(part => ({
    part,
    text: formatTime(from + part * (to - from), to - from < 600_000)
  }))
}

/**
 * @param data epochs and writes for the selected time range, with its from and to
 * @param scaling policy and decisions
 * @param present current segments with their rates
 */
export function KeySpace({ data, scaling, present, query }) {
  const canvas = useRef()
  const drag = useRef()
  const [area, setArea] = useState()
  const [statusText, showStatus] = useState('')
  const [chosen, chooseChange] = useState()
  const low = Number(query.low ?? 0)
  const high = Number(query.high ?? 1)
  const all = buildHeatMap(data)
  const marks = changes(data.epochs, scaling)
    .filter(one => one.at >= all.from && one.high > low && one.low < high)
    .slice(0, MAX_MARKS)

  useEffect(() => {
    const own = canvas.current
    const refresh = () => draw(own, all, [low, high])
    refresh()
    const observer = new ResizeObserver(refresh)
    observer.observe(own)
    dark.addEventListener('change', refresh)
    return () => {
      observer.disconnect()
      dark.removeEventListener('change', refresh)
    }
  }, [data, low, high])

  /** Returns the pointer position as fractions of the heat map's width and height. */
  const place = event => {
    const box = canvas.current.getBoundingClientRect()
    const part = number => Math.min(1, Math.max(0, number))
    return {
      x: part((event.clientX - box.left) / box.width),
      y: part((event.clientY - box.top - TOTAL - GAP) / HEIGHT)
    }
  }
  const move = event => {
    const at = place(event)
    if (drag.current) {
      const { x, y } = drag.current
      setArea({ left: Math.min(x, at.x), right: Math.max(x, at.x), top: Math.min(y, at.y), bottom: Math.max(y, at.y) })
    }
    const time = all.from + at.x * (all.to - all.from)
    const key = low + at.y * (high - low)
    const segment = all.segments.find(one => one.low <= key && key < one.high && one.begin <= time && time < one.end)
    const part = segment?.parts.find(one => one.begin <= time && time < one.end)
    showStatus(
      segment
        ? `${formatTime(time)} · segment ${short(segment.segment)}, keys ${segment.low.toFixed(3)} to ${segment.high.toFixed(3)} · ${perSecond(part?.rate ?? 0)}`
        : ''
    )
  }
  const end = () => {
    const taken = area
    drag.current = undefined
    setArea(undefined)
    if (!taken) {
      return
    }
    const isWide = (taken.right - taken.left) * canvas.current.clientWidth > MIN_DRAG
    const isTall = (taken.bottom - taken.top) * HEIGHT > MIN_DRAG * 3
    const time = part => Math.round(all.from + part * (all.to - all.from))
    choose({
      ...(isWide ? { from: time(taken.left), to: time(taken.right) } : {}),
      ...(isTall
        ? { low: (low + taken.top * (high - low)).toFixed(4), high: (low + taken.bottom * (high - low)).toFixed(4) }
        : {})
    })
  }
  const isZoomed = query.to || low > 0 || high < 1
  const shown = chosen && marks.find(one => one.at === chosen.at && one.low === chosen.low)
  return (
    <section class="keyspace">
      <div class="tools">
        <Choice
          label="Time"
          options={SPANS}
          value={query.to ? '' : (query.span ?? '3600')}
          onChoose={span => choose({ span, from: '', to: '' })}
        />
        {isZoomed && (
          <button type="button" onClick={() => choose({ from: '', to: '', low: '', high: '' })}>
            Zoom out
          </button>
        )}
        <span class="quiet">Drag to zoom</span>
      </div>
      <div class="frame">
        <div class="axis" aria-hidden="true">
          <span class="top">{perSecond(all.maximum)}</span>
          <span class="low">{low}</span>
          <span class="keys">routing keys</span>
          <span class="high">{high}</span>
        </div>
        <div class="plot">
          <canvas
            ref={canvas}
            role="img"
            aria-label={`Writes to each segment from ${formatTime(all.from)} to ${formatTime(all.to)}: ${present.length} current segments, ${marks.length} splits and merges, listed in the table below.`}
            onPointerDown={event => {
              drag.current = place(event)
              event.currentTarget.setPointerCapture(event.pointerId)
            }}
            onPointerMove={move}
            onPointerUp={end}
            onPointerCancel={end}
            onPointerLeave={() => showStatus('')}
          />
          {area && (
            <div
              class="area"
              style={{
                left: percent(area.left),
                width: percent(area.right - area.left),
                top: `${TOTAL + GAP + area.top * HEIGHT}px`,
                height: `${(area.bottom - area.top) * HEIGHT}px`
              }}
            />
          )}
          {marks.map(one => {
            const middle = (Math.max(low, one.low) + Math.min(high, one.high)) / 2
            return (
              <button
                type="button"
                key={`${one.at} ${one.low}`}
                class={`mark ${one.kind}`}
                aria-pressed={one === shown}
                style={{
                  left: percent((one.at - all.from) / (all.to - all.from)),
                  top: `${TOTAL + GAP + ((middle - low) / (high - low)) * HEIGHT}px`
                }}
                aria-label={`${formatTime(one.at)}: ${describeChange(one)}`}
                title={`${formatTime(one.at)}: ${describeChange(one)}: ${one.because}`}
                onClick={() => chooseChange(one === shown ? undefined : one)}
              />
            )
          })}
        </div>
        <CurrentSegments segments={present} low={low} high={high} />
      </div>
      <div class="times" aria-hidden="true">
        {ticks(all.from, all.to).map(({ part, text }) => (
          <span key={part}>{text}</span>
        ))}
      </div>
      <p class="said">
        {shown ? (
          <>
            <strong>
              {formatTime(shown.at)} {describeChange(shown)}
            </strong>
            : {shown.because}.
          </>
        ) : (
          statusText || (
            <span class="scale">
              0 <i /> {perSecond(all.highest)} written to a segment
            </span>
          )
        )}
      </p>
    </section>
  )
}
