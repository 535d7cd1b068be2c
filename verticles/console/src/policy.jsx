// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Renders stream settings as text, form fields and CLI options.

import { useState } from 'preact/hooks'
import { Field } from './components.jsx'

const UNITS = { BY_RATE_IN_EVENTS_PER_SEC: 'events/s', BY_RATE_IN_KBYTES_PER_SEC: 'KB/s' }

export const scaling = ({ type, targetRate }) =>
  type === 'FIXED_NUM_SEGMENTS' ? 'manual' : `above ${targetRate} ${UNITS[type]} per segment`

const period = ({ days = 0, hours = 0, minutes = 0 }) =>
  [
    [days, 'd'],
    [hours, 'h'],
    [minutes, 'min']
  ]
    .filter(([number]) => number > 0)
    .map(part => part.join(' '))
    .join(' ') || '0 min'

const kept = (policy, value, time) =>
  policy.type === 'LIMITED_SIZE_MB' ? `${policy[value]} MiB` : period(policy[time] ?? { days: policy[value] })

export const retention = policy =>
  !policy
    ? 'unlimited'
    : `${kept(policy, 'value', 'timeBasedRetention')}${
        policy.maxValue || policy.maxTimeBasedRetention
          ? `, ${kept(policy, 'maxValue', 'maxTimeBasedRetention')} for lagging readers`
          : ''
      }`

const MINUTES = { days: 1440, hours: 60, minutes: 1 }
const SUFFIXES = { days: 'd', hours: 'h', minutes: 'min', size: 'MiB' }

const inMinutes = ({ days = 0, hours = 0, minutes = 0 }) => days * MINUTES.days + hours * MINUTES.hours + minutes

const asPeriod = all => ({
  days: Math.floor(all / MINUTES.days),
  hours: Math.floor((all % MINUTES.days) / MINUTES.hours),
  minutes: all % MINUTES.hours
})

/** Returns the minimum and maximum retention in the largest unit that divides both. A maximum of 0 means unlimited. */
function amounts(policy) {
  if (!policy) {
    return { unit: 'all', minimum: 7, maximum: 0 }
  }
  if (policy.type === 'LIMITED_SIZE_MB') {
    return { unit: 'size', minimum: policy.value, maximum: policy.maxValue ?? 0 }
  }
  const minimum = inMinutes(policy.timeBasedRetention ?? { days: policy.value })
  const maximum = inMinutes(policy.maxTimeBasedRetention ?? { days: policy.maxValue })
  const [unit, size] = Object.entries(MINUTES).find(([, size]) => minimum % size === 0 && maximum % size === 0)
  return { unit, minimum: minimum / size, maximum: maximum / size }
}

function retentionOf(unit, minimum, maximum) {
  if (unit === 'size') {
    return { type: 'LIMITED_SIZE_MB', value: minimum, ...(maximum > 0 && { maxValue: maximum }) }
  }
  const [min, max] = [minimum, maximum].map(amount => asPeriod(amount * MINUTES[unit]))
  return {
    type: 'LIMITED_DAYS',
    value: min.days,
    timeBasedRetention: min,
    ...(maximum > 0 && { maxValue: max.days, maxTimeBasedRetention: max })
  }
}

/** The options of `headrace stream create` and `update` for these settings. */
export function asOptions({
  scalingPolicy: { type, targetRate, scaleFactor, minSegments },
  retentionPolicy,
  streamTags = []
}) {
  const size =
    type === 'FIXED_NUM_SEGMENTS'
      ? `--segments ${minSegments}`
      : `--rate-${type === 'BY_RATE_IN_EVENTS_PER_SEC' ? `events ${targetRate}` : `bytes ${targetRate}KiB`} --scale-factor ${scaleFactor} --min-segments ${minSegments}`
  const { unit, minimum, maximum } = amounts(retentionPolicy)
  const keeps = retentionPolicy
    ? ` --retention ${minimum}${SUFFIXES[unit]}${maximum > 0 ? ` --retention-max ${maximum}${SUFFIXES[unit]}` : ''}`
    : ''
  return size + keeps + streamTags.map(tag => ` --tag ${tag}`).join('')
}

/** Converts form values to a request body. */
export function settingsOf({ type, targetRate, scaleFactor, minSegments, keep, keepValue, keepMost, tags }) {
  return {
    scalingPolicy:
      type === 'FIXED_NUM_SEGMENTS'
        ? { type, minSegments: Number(minSegments) }
        : { type, targetRate: Number(targetRate), scaleFactor: Number(scaleFactor), minSegments: Number(minSegments) },
    ...(keep === 'all' ? {} : { retentionPolicy: retentionOf(keep, Number(keepValue), Number(keepMost)) }),
    streamTags: tags.split(/[\s,]+/).filter(tag => tag)
  }
}

const HINTS = {
  FIXED_NUM_SEGMENTS:
    'More segments allow more parallel writers and readers. Events with the same routing key stay in order.',
  BY_RATE_IN_EVENTS_PER_SEC:
    'A segment splits after exceeding this rate for several minutes; adjacent segments with low load merge.',
  BY_RATE_IN_KBYTES_PER_SEC:
    'A segment splits after exceeding this rate for several minutes; adjacent segments with low load merge.'
}

/** `of` only sets the initial values; change the component key to load other settings. */
export function SettingsFields({ of = { scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 1 } } }) {
  const { type: first, targetRate = 1000, scaleFactor = 2, minSegments } = of.scalingPolicy
  const { unit, minimum, maximum } = amounts(of.retentionPolicy)
  const [type, setType] = useState(first)
  const [keep, setKeep] = useState(unit)
  const isFixed = type === 'FIXED_NUM_SEGMENTS'
  return (
    <>
      <fieldset>
        <legend>Segments</legend>
        <Field label="Scaling policy" name="type" value={type} onChange={event => setType(event.currentTarget.value)}>
          <option value="FIXED_NUM_SEGMENTS">manual</option>
          <option value="BY_RATE_IN_EVENTS_PER_SEC">by events per second</option>
          <option value="BY_RATE_IN_KBYTES_PER_SEC">by KB per second</option>
        </Field>
        {!isFixed && (
          <Field
            label={`Target ${UNITS[type]} per segment`}
            name="targetRate"
            type="number"
            min={1}
            defaultValue={targetRate}
            required
          />
        )}
        {!isFixed && (
          <Field
            label="Scale factor"
            name="scaleFactor"
            type="number"
            min={2}
            max={100}
            defaultValue={Math.max(2, scaleFactor)}
            required
          />
        )}
        <Field
          label={isFixed ? 'Segments' : 'Minimum segments'}
          name="minSegments"
          type="number"
          min={1}
          max={10000}
          defaultValue={minSegments}
          required
        />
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
        {keep !== 'all' && (
          <Field label="Amount" name="keepValue" type="number" min={1} defaultValue={minimum} required />
        )}
        {keep !== 'all' && (
          <Field
            label="Maximum, including unread data"
            name="keepMost"
            type="number"
            min={1}
            defaultValue={maximum || ''}
            placeholder="no limit"
          />
        )}
        <p class="hint">
          {keep === 'all'
            ? 'Events are never deleted automatically.'
            : 'Older events are deleted once all subscribing reader groups have read them.'}
        </p>
      </fieldset>
      <fieldset>
        <legend>Tags</legend>
        <Field label="Tags (space-separated)" name="tags" defaultValue={(of.tags ?? []).join(' ')} />
      </fieldset>
    </>
  )
}
