// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Accounts, permissions and the audit log.

import { useState } from 'preact/hooks'
import { usePolling } from './polling.js'
import { Commands, Field, Form, Collapsible, Table, Title, Loader } from './components.jsx'
import { get, post, put, remove, streamPath, withQuery } from './server.js'
import { formatTime } from './units.js'

const MAX_SHOWN = 200

/** The server polls the accounts file every second and loads it once it is unchanged between two polls. */
const RELOAD_DELAY_MILLIS = 2100

/** Returns the latest audit events, newest first. */
async function audit() {
  const events = []
  let page = { next: `last:${MAX_SHOWN}` }
  while (!page.caughtUp && events.length < MAX_SHOWN) {
    page = await get(`${streamPath('_system', 'audit')}/events`, { from: page.next, limit: MAX_SHOWN - events.length })
    events.push(...page.events)
  }
  return events.map(event => ({ ...JSON.parse(event.text), pointer: event.pointer })).reverse()
}

const describeAction = event =>
  (
    ({
      login: () => 'logged in',
      'login-refused': () => `login failed: ${event.reason}`,
      refused: () => `denied ${event.operation}: requires ${event.needed} on ${event.resource}, has ${event.present}`,
      throttled: () => `throttled: ${event.reason}`,
      'heavy-use': () => `heavy use: ${event.reason}`,
      'in-doubt': () => `${event.operation} ${event.resource}, outcome unknown`,
      changed: () => `${event.operation} ${event.resource}${event.face === 'files' ? ', by file edit' : ''}`
    })[event.event] ?? (() => event.event)
  )()

/** Resource types with their labels and resource patterns. */
const KINDS = {
  stream: ['a stream', place => [`prn::/scope:${place.replace('/', '/stream:')}`]],
  group: ['a reader group', place => [`prn::/scope:${place.replace('/', '/reader-group:')}`]],
  table: ['a table', place => [`prn::/scope:${place.replace('/', '/key-value-table:')}`]],
  scope: ['a scope and its contents', place => [`prn::/scope:${place}`, `prn::/scope:${place}/*`]],
  all: ['everything', () => ['prn::*']],
  pattern: ['a custom pattern', place => [place]]
}
const PLACES = { scope: ['Scope', ''], pattern: ['Pattern', 'prn::/scope:plant/stream:raw-*'] }

const accountPath = user => `/v1/accounts/${encodeURIComponent(user)}`

const Users = ({ of }) => (
  <Field label="User" name="user">
    {of.map(user => (
      <option key={user}>{user}</option>
    ))}
  </Field>
)

const NewPassword = () => (
  <Field label="Password" name="password" type="password" autocomplete="new-password" required />
)

function Grant({ users, refresh }) {
  const [kind, setKind] = useState('stream')
  const [label, placeholder] = PLACES[kind] ?? ['Name', 'SCOPE/NAME']
  return (
    <Form
      button="Grant permission"
      action={async ({ user, place, level }, form) => {
        for (const resource of KINDS[kind][1](place?.trim())) {
          await put(`${accountPath(user)}/permissions`, { resource, level })
        }
        form.reset()
        refresh()
        return 'Takes effect within two seconds.'
      }}
    >
      <Users of={users} />
      <Field label="Resource" value={kind} onChange={event => setKind(event.currentTarget.value)}>
        {Object.entries(KINDS).map(([key, [text]]) => (
          <option key={key} value={key}>
            {text}
          </option>
        ))}
      </Field>
      {kind !== 'all' && (
        <Field
          label={label}
          name="place"
          placeholder={placeholder}
          required
          pattern={PLACES[kind] ? undefined : '[^/]+/[^/]+'}
          title="SCOPE/NAME"
        />
      )}
      <Field label="Access level" name="level">
        <option value="READ">read</option>
        <option value="APPEND">append</option>
        <option value="READ_APPEND">read and append</option>
        <option value="READ_UPDATE">read and update</option>
        <option value="NONE">none</option>
      </Field>
    </Form>
  )
}

function Permissions({ user, of, isMe, refresh }) {
  return of.length === 0 ? (
    <span class="quiet">none</span>
  ) : (
    <ul class="plain">
      {of.map(one => {
        const [, resource, level] = one.match(/^(.*),(\w+)$/)
        return (
          <li key={one} class="inline">
            <code>
              {resource} {level}
            </code>
            {!isMe && (
              <Form
                button="Revoke"
                isCritical
                confirmation={`Revoke ${level} on ${resource} from ${user}?`}
                action={async () => {
                  await remove(withQuery(`${accountPath(user)}/permissions`, { resource }))
                  refresh()
                }}
              />
            )}
          </li>
        )
      })}
    </ul>
  )
}

function Accounts({ me }) {
  const result = usePolling(() => get('/v1/accounts'), ['accounts'], 2000)
  const refresh = () => setTimeout(result.refresh, RELOAD_DELAY_MILLIS)
  return (
    <Loader result={result}>
      {({ accounts, file }) => {
        const users = accounts.map(({ user }) => user)
        return (
          <>
            <Table
              caption="Accounts"
              headings={['user', 'permissions', '']}
              rows={accounts.map(({ user, permissions }) => ({
                key: user,
                cells: [
                  user,
                  <Permissions user={user} of={permissions} isMe={me.principal === `user:${user}`} refresh={refresh} />,
                  me.principal !== `user:${user}` && (
                    <Form
                      button="Remove"
                      isCritical
                      confirmation={`Remove user ${user}? Open sessions and connections will be closed.`}
                      action={async () => {
                        await remove(accountPath(user))
                        refresh()
                      }}
                    />
                  )
                ]
              }))}
            />
            <p class="quiet">If several permissions match a resource, the first applies.</p>
            <Collapsible title="New user">
              <Form
                button="Add user"
                action={async ({ name, password }, form) => {
                  await post('/v1/accounts', { user: name, password })
                  form.reset()
                  refresh()
                  return `${name} was added with no permissions.`
                }}
              >
                <Field label="Name" name="name" autocomplete="off" required />
                <NewPassword />
              </Form>
            </Collapsible>
            <Collapsible title="Grant a permission">
              <Grant users={users} refresh={refresh} />
            </Collapsible>
            <Collapsible title="Change a password">
              <Form
                button="Change password"
                action={async ({ user, password }, form) => {
                  await put(`${accountPath(user)}/password`, { password })
                  form.reset()
                  return 'Takes effect within two seconds. Existing sessions are closed.'
                }}
              >
                <Users of={users} />
                <NewPassword />
              </Form>
            </Collapsible>
            {file && (
              <Collapsible title="Accounts file">
                <p>
                  Stored in <code>{file}</code> on this server.
                </p>
              </Collapsible>
            )}
          </>
        )
      }}
    </Loader>
  )
}

function Audit() {
  const result = usePolling(audit, ['audit'], 10_000)
  return (
    <Loader result={result}>
      {events => (
        <>
          <Table
            caption="Audit log"
            headings={['time', 'user', 'address', 'action']}
            rows={events.map(event => ({
              key: event.pointer,
              class: event.event.includes('refused') ? 'refused' : '',
              cells: [
                formatTime(Date.parse(event.time)),
                (event.principal ?? '–').replace(/^user:/, '') + (event.subject ? `/${event.subject}` : ''),
                event.address ?? '–',
                describeAction(event) + (event.repeated ? ` (${event.repeated} more times)` : '')
              ]
            }))}
          />
          {events.length === MAX_SHOWN && (
            <p class="quiet">
              Showing the latest {events.length}. <code>./headrace audit</code> shows the full log.
            </p>
          )}
        </>
      )}
    </Loader>
  )
}

export function Access({ me }) {
  return (
    <>
      <Title aside={`Logged in as ${me.principal.replace(/^user:/, '')}`}>Access</Title>
      {me.changesAccounts ? (
        <>
          <h2>Accounts</h2>
          <Accounts me={me} />
          <h2>Audit log (last 24 hours)</h2>
          <Audit />
        </>
      ) : (
        <p>Only administrators can view accounts and the audit log.</p>
      )}
      <Commands
        of={[
          './headrace user add NAME',
          './headrace user grant NAME prn::/scope:SCOPE/stream:STREAM READ',
          './headrace user revoke NAME prn::/scope:SCOPE/stream:STREAM',
          './headrace user password NAME',
          './headrace audit --since 1h'
        ]}
      />
    </>
  )
}
