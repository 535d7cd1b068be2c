// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Who may do what, and who did what.

import { useState } from 'preact/hooks'
import { useAsked } from './asked.js'
import { newest, WINDOWS_SECONDS } from './newest.js'
import { Commands, Field, Form, More, Table, Title, Waiting } from './parts.jsx'
import { get, post, put, remove, streamPath, withQuery } from './server.js'
import { moment } from './units.js'

const SHOWN = 200

/** The server looks at its accounts each second, and takes what has not changed since the look before. */
const COUNTS_MILLIS = 2100

/** The newest events of the last day, the newest first. */
async function audit() {
  const found = await newest(`${streamPath('_system', 'audit')}/events`, SHOWN, WINDOWS_SECONDS)
  return { ...found, events: found.events.slice(-SHOWN).map(event => ({ ...JSON.parse(event.text), position: event.position })).reverse() }
}

const what = event => ({
  login: () => 'logged in',
  'login-refused': () => `could not log in: ${event.reason}`,
  refused: () => `may not ${event.operation}: needs ${event.needed} on ${event.resource}, has ${event.present}`,
  'in-doubt': () => `${event.operation} ${event.resource}, outcome unknown`,
  changed: () => `${event.operation} ${event.resource}${event.face === 'files' ? ', in a file' : ''}`
}[event.event] ?? (() => event.event))()

/** Resources by what they are, with the patterns that name them. */
const KINDS = {
  stream: ['a stream', place => [`prn::/scope:${place.replace('/', '/stream:')}`]],
  group: ['a reader group', place => [`prn::/scope:${place.replace('/', '/reader-group:')}`]],
  table: ['a table', place => [`prn::/scope:${place.replace('/', '/key-value-table:')}`]],
  scope: ['a scope, with all in it', place => [`prn::/scope:${place}`, `prn::/scope:${place}/*`]],
  all: ['everything', () => ['prn::*']],
  pattern: ['what a pattern names', place => [place]]
}
const PLACES = { scope: ['Scope', ''], pattern: ['Pattern', 'prn::/scope:plant/stream:raw-*'] }

const accountPath = user => `/v1/accounts/${encodeURIComponent(user)}`

const Users = ({ of }) => <Field label="User" name="user">{of.map(user => <option key={user}>{user}</option>)}</Field>

const NewPassword = () => <Field label="Password" name="password" type="password" autocomplete="new-password" required />

function Grant({ users, again }) {
  const [kind, setKind] = useState('stream')
  const [label, placeholder] = PLACES[kind] ?? ['Name', 'SCOPE/NAME']
  return (
    <Form button="Give permission" action={async ({ user, place, level }, form) => {
      for (const resource of KINDS[kind][1](place?.trim())) {
        await put(`${accountPath(user)}/permissions`, { resource, level })
      }
      form.reset()
      again()
      return 'Counts within two seconds.'
    }}>
      <Users of={users} />
      <Field label="For" value={kind} onChange={event => setKind(event.currentTarget.value)}>
        {Object.entries(KINDS).map(([key, [text]]) => <option key={key} value={key}>{text}</option>)}
      </Field>
      {kind !== 'all' && <Field label={label} name="place" placeholder={placeholder} required pattern={PLACES[kind] ? undefined : '[^/]+/[^/]+'} title="SCOPE/NAME" />}
      <Field label="May" name="level">
        <option value="READ">read</option>
        <option value="READ_UPDATE">read and change</option>
        <option value="NONE">do nothing</option>
      </Field>
    </Form>
  )
}

function Permissions({ user, of, isMe, again }) {
  return of.length === 0 ? <span class="quiet">nothing</span> : (
    <ul class="plain">
      {of.map(one => {
        const [, resource, level] = one.match(/^(.*),(\w+)$/)
        return (
          <li key={one} class="inline">
            <code>{resource} {level}</code>
            {!isMe && <Form button="Take back" isBad sure={`Take ${level} on ${resource} from ${user}?`} action={async () => {
              await remove(withQuery(`${accountPath(user)}/permissions`, { resource }))
              again()
            }} />}
          </li>
        )
      })}
    </ul>
  )
}

function Accounts({ me }) {
  const asked = useAsked(() => get('/v1/accounts'), ['accounts'], 2000)
  const again = () => setTimeout(asked.again, COUNTS_MILLIS)
  return (
    <Waiting asked={asked}>{({ accounts, file }) => {
      const users = accounts.map(({ user }) => user)
      return (
        <>
          <Table caption="Accounts" headings={['user', 'may', '']} rows={accounts.map(({ user, permissions }) => ({
            key: user,
            cells: [
              user,
              <Permissions user={user} of={permissions} isMe={me.principal === `user:${user}`} again={again} />,
              me.principal !== `user:${user}` && <Form button="Remove" isBad sure={`Remove the account of ${user}? What he has open ends.`} action={async () => {
                await remove(accountPath(user))
                again()
              }} />
            ]
          }))} />
          <p class="quiet">
            Of several permissions for the same thing the first counts. Nodes of a cluster that do not share their file of accounts need a
            copy of the new one.
          </p>
          <More title="New user">
            <Form button="Add user" action={async ({ name, password }, form) => {
              await post('/v1/accounts', { user: name, password })
              form.reset()
              again()
              return `${name} may do nothing yet.`
            }}>
              <Field label="Name" name="name" autocomplete="off" required />
              <NewPassword />
            </Form>
          </More>
          <More title="Give a permission"><Grant users={users} again={again} /></More>
          <More title="Change a password">
            <Form button="Change password" action={async ({ user, password }, form) => {
              await put(`${accountPath(user)}/password`, { password })
              form.reset()
              return 'Counts within two seconds. His sessions end.'
            }}>
              <Users of={users} />
              <NewPassword />
            </Form>
          </More>
          <More title="Where the accounts are"><p>In the file <code>{file}</code> of this server.</p></More>
        </>
      )
    }}</Waiting>
  )
}

function Audit() {
  const asked = useAsked(audit, ['audit'], 10_000)
  return (
    <Waiting asked={asked}>{({ events, isAtEnd, lacksOlder }) => (
      <>
        {!isAtEnd && <p role="status">These are not the newest: there are too many to read through. <code>./headrace audit</code> shows all.</p>}
        <Table caption="Who did what" headings={['time', 'who', 'from', 'what']} rows={events.map(event => ({
          key: event.position,
          class: event.event.includes('refused') ? 'refused' : '',
          cells: [moment(Date.parse(event.time)), (event.principal ?? '–').replace(/^user:/, ''), event.address ?? '–', what(event) + (event.repeated ? ` (${event.repeated} more times)` : '')]
        }))} />
        {isAtEnd && (lacksOlder || events.length === SHOWN) && <p class="quiet">The newest {events.length}. <code>./headrace audit</code> shows all.</p>}
      </>
    )}</Waiting>
  )
}

export function Access({ me }) {
  return (
    <>
      <Title aside={`You are ${me.principal.replace(/^user:/, '')}`}>Access</Title>
      {me.changesAccounts
        ? <><h2>Accounts</h2><Accounts me={me} /><h2>Who did what in the last day</h2><Audit /></>
        : <p>Only administrators see the accounts, and who did what.</p>}
      <Commands of={['./headrace user add NAME', './headrace user grant NAME prn::/scope:SCOPE/stream:STREAM READ', './headrace user revoke NAME prn::/scope:SCOPE/stream:STREAM', './headrace user password NAME', './headrace audit --since 1h']} />
    </>
  )
}
