// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Number and time formatting.

const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB']

const digits = value =>
  value === 0 || value >= 100 ? Math.round(value) : value >= 10 ? value.toFixed(1) : value.toFixed(value >= 1 ? 1 : 2)

export function bytes(number) {
  let unit = 0
  let value = number
  while (value >= 1000 && unit < UNITS.length - 1) {
    value /= 1000
    unit++
  }
  return `${unit === 0 ? Math.round(value) : digits(value)} ${UNITS[unit]}`
}

export const perSecond = number => `${bytes(number)}/s`

export function count(number) {
  if (number < 1000) {
    return String(number < 10 && number % 1 !== 0 ? number.toFixed(1) : Math.round(number))
  }
  return number < 1e6
    ? `${digits(number / 1e3)}k`
    : number < 1e9
      ? `${digits(number / 1e6)}M`
      : `${digits(number / 1e9)}G`
}

const SPANS = [
  [86400, 'd'],
  [3600, 'h'],
  [60, 'min'],
  [1, 's']
]

/** Formats a duration using its two largest units. */
export function seconds(number) {
  if (number < 1) {
    return number === 0 ? '0 s' : number < 0.001 ? `${digits(number * 1e6)} µs` : `${digits(number * 1e3)} ms`
  }
  const first = SPANS.findIndex(([size]) => number >= size)
  const [size, unit] = SPANS[first]
  const whole = Math.floor(number / size)
  const [nextSize, nextUnit] = SPANS[first + 1] ?? []
  const rest = nextSize ? Math.floor((number - whole * size) / nextSize) : 0
  return `${whole} ${unit}${rest > 0 && whole < 10 ? ` ${rest} ${nextUnit}` : ''}`
}

export const ago = millis => {
  const passed = (Date.now() - millis) / 1000
  return passed < 1 ? 'now' : `${seconds(passed)} ago`
}

const isToday = date => date.toDateString() === new Date().toDateString()

const clock = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }

/** Formats a timestamp, omitting the date if it is today. */
export function formatTime(millis, withSeconds = true) {
  const date = new Date(millis)
  return date.toLocaleString('en-GB', {
    ...clock,
    ...(withSeconds ? { second: '2-digit' } : {}),
    ...(isToday(date) ? {} : { day: 'numeric', month: 'short' })
  })
}

export const plural = (number, one, many = `${one}s`) => `${number} ${number === 1 ? one : many}`
