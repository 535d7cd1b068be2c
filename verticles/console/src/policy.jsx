// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Settings of a stream: in words, as a form, and as a command line.

import { useState } from 'preact/hooks'
import { Field } from './parts.jsx'

const UNITS = { BY_RATE_IN_EVENTS_PER_SEC: 'events/s', BY_RATE_IN_KBYTES_PER_SEC: 'KB/s' }

export const scaling = ({ type, targetRate }) => type === 'FIXED_NUM_SEGMENTS'
  ? 'by hand'
  : `above ${targetRate} ${UNITS[type]} a segment`

const period = ({ days = 0, hours = 0, minutes = 0 }) =>
  [[days, 'd'], [hours, 'h'], [minutes, 'min']].filter(([number]) => number > 0).map(part => part.join(' ')).join(' ') || '0 min'

const kept = (policy, value, time) => policy.type === 'LIMITED_SIZE_MB' ? `${policy[value]} MiB` : period(policy[time] ?? { days: policy[value] })

export const retention = policy => !policy
  ? 'keeps everything'
  : `${kept(policy, 'value', 'timeBasedRetention')}${policy.maxValue || policy.maxTimeBasedRetention
    ? `, ${kept(policy, 'maxValue', 'maxTimeBasedRetention')} for readers that are behind` : ''}`

const MINUTES = { days: 1440, hours: 60, minutes: 1 }
const SUFFIXES = { days: 'd', hours: 'h', minutes: 'min', size: 'MiB' }

const inMinutes = ({ days = 0, hours = 0, minutes = 0 }) => days * MINUTES.days + hours * MINUTES.hours + minutes

const asPeriod = all => ({ days: Math.floor(all / MINUTES.days), hours: Math.floor(all % MINUTES.days / MINUTES.hours), minutes: all % MINUTES.hours })

/** What is kept at least and at most, in the largest unit that leaves no rest. A maximum of 0 is none. */
function amounts(policy) {
  if (!policy) {
    return { unit: 'all', least: 7, most: 0 }
  }
  if (policy.type === 'LIMITED_SIZE_MB') {
    return { unit: 'size', least: policy.value, most: policy.maxValue ?? 0 }
  }
  const least = inMinutes(policy.timeBasedRetention ?? { days: policy.value })
  const most = inMinutes(policy.maxTimeBasedRetention ?? { days: policy.maxValue })
  const [unit, size] = Object.entries(MINUTES).find(([, size]) => least % size === 0 && most % size === 0)
  return { unit, least: least / size, most: most / size }
}

function retentionOf(unit, least, most) {
  if (unit === 'size') {
    return { type: 'LIMITED_SIZE_MB', value: least, ...(most > 0 && { maxValue: most }) }
  }
  const [min, max] = [least, most].map(amount => asPeriod(amount * MINUTES[unit]))
  return { type: 'LIMITED_DAYS', value: min.days, timeBasedRetention: min, ...(most > 0 && { maxValue: max.days, maxTimeBasedRetention: max }) }
}

/** The options of `headrace stream create` and `update` for these settings. */
export function asOptions({ scalingPolicy: { type, targetRate, scaleFactor, minSegments }, retentionPolicy, streamTags = [] }) {
  const size = type === 'FIXED_NUM_SEGMENTS'
    ? `--segments ${minSegments}`
    : `--rate-${type === 'BY_RATE_IN_EVENTS_PER_SEC' ? `events ${targetRate}` : `bytes ${targetRate}KiB`} --scale-factor ${scaleFactor} --min-segments ${minSegments}`
  const { unit, least, most } = amounts(retentionPolicy)
  const keeps = retentionPolicy ? ` --retention ${least}${SUFFIXES[unit]}${most > 0 ? ` --retention-max ${most}${SUFFIXES[unit]}` : ''}` : ''
  return size + keeps + streamTags.map(tag => ` --tag ${tag}`).join('')
}

/** How the values of the fields below are told to the server. */
export function settingsOf({ type, targetRate, scaleFactor, minSegments, keep, keepValue, keepMost, tags }) {
  return {
    scalingPolicy: type === 'FIXED_NUM_SEGMENTS'
      ? { type, minSegments: Number(minSegments) }
      : { type, targetRate: Number(targetRate), scaleFactor: Number(scaleFactor), minSegments: Number(minSegments) },
    ...(keep === 'all' ? {} : { retentionPolicy: retentionOf(keep, Number(keepValue), Number(keepMost)) }),
    streamTags: tags.split(/[\s,]+/).filter(tag => tag)
  }
}

const HINTS = {
  FIXED_NUM_SEGMENTS: 'More segments take more writers and readers side by side. Events with one routing key stay in order.',
  BY_RATE_IN_EVENTS_PER_SEC: 'A segment with more events than this for some minutes splits; neighbours with few merge.',
  BY_RATE_IN_KBYTES_PER_SEC: 'A segment with more KB than this for some minutes splits; neighbours with little merge.'
}

/** The fields begin with the settings `of`, and do not follow them: other settings need another key. */
export function SettingsFields({ of = { scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 1 } } }) {
  const { type: first, targetRate = 1000, scaleFactor = 2, minSegments } = of.scalingPolicy
  const { unit, least, most } = amounts(of.retentionPolicy)
  const [type, setType] = useState(first)
  const [keep, setKeep] = useState(unit)
  const isFixed = type === 'FIXED_NUM_SEGMENTS'
  return (
    <>
      <fieldset>
        <legend>Segments</legend>
        <Field label="Split and merge" name="type" value={type} onChange={event => setType(event.currentTarget.value)}>
          <option value="FIXED_NUM_SEGMENTS">by hand</option>
          <option value="BY_RATE_IN_EVENTS_PER_SEC">by events per second</option>
          <option value="BY_RATE_IN_KBYTES_PER_SEC">by KB per second</option>
        </Field>
        {!isFixed && <Field label={`Most ${UNITS[type]} for a segment`} name="targetRate" type="number" min={1} defaultValue={targetRate} required />}
        {!isFixed && <Field label="A split makes" name="scaleFactor" type="number" min={2} max={100} defaultValue={Math.max(2, scaleFactor)} required />}
        <Field label={isFixed ? 'Segments' : 'At least'} name="minSegments" type="number" min={1} max={10000} defaultValue={minSegments} required />
        <p class="hint">{HINTS[type]}</p>
      </fieldset>
      <fieldset>
        <legend>Retention</legend>
        <Field label="Keep" name="keep" value={keep} onChange={event => setKeep(event.currentTarget.value)}>
          <option value="all">everything</option>
          <option value="days">days</option>
          <option value="hours">hours</option>
          <option value="minutes">minutes</option>
          <option value="size">MiB</option>
        </Field>
        {keep !== 'all' && <Field label="How many" name="keepValue" type="number" min={1} defaultValue={least} required />}
        {keep !== 'all' && <Field label="At most, even if not read" name="keepMost" type="number" min={1} defaultValue={most || ''} placeholder="no limit" />}
        <p class="hint">{keep === 'all' ? 'Nothing is deleted by itself.' : 'Older events are deleted, except those that a reader group which holds up retention has not read.'}</p>
      </fieldset>
      <fieldset>
        <legend>Tags</legend>
        <Field label="Words to find it by" name="tags" defaultValue={(of.tags ?? []).join(' ')} />
      </fieldset>
    </>
  )
}
