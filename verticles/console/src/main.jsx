// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Application shell: routing, navigation and login state.

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAddress } from './address.js'
import { usePolling } from './polling.js'
import { Access } from './access.jsx'
import { Clients } from './clients.jsx'
import { Cluster } from './cluster.jsx'
import { Finder } from './finder.jsx'
import { Groups, Group } from './groups.jsx'
import { Login } from './login.jsx'
import { Overview } from './overview.jsx'
import { Link } from './components.jsx'
import { get, onUnauthorized, remove } from './server.js'
import { Stream } from './stream.jsx'
import { Streams } from './streams.jsx'
import { Table, Tables } from './tables.jsx'
import './console.css'

const VIEWS = {
  '': { name: 'Overview', view: Overview },
  streams: { name: 'Streams', view: Streams, one: Stream },
  groups: { name: 'Reader groups', view: Groups, one: Group },
  tables: { name: 'Tables', view: Tables, one: Table },
  cluster: { name: 'Servers', view: Cluster, requiresServerAccess: true },
  clients: { name: 'Clients', view: Clients, requiresServerAccess: true, requiresSecurity: true },
  access: { name: 'Access', view: Access, requiresSecurity: true }
}

const canAccess = (view, me) => (!view.requiresServerAccess || me.seesServer) && (!view.requiresSecurity || me.isAsked)

function Frame({ me }) {
  const { parts, query } = useAddress()
  const [first = '', scope, name, ...rest] = parts
  const entry = VIEWS[first]
  const View = entry && (name && entry.one ? entry.one : entry.view)
  useEffect(() => {
    document.title = ['Headrace', ...(parts.length > 0 ? [entry?.name, ...parts.slice(1)] : [])].join(' / ')
    scrollTo(0, 0)
  }, [parts.join('/')])
  return (
    <>
      <a
        class="skip"
        href="#main"
        onClick={event => {
          event.preventDefault()
          document.getElementById('main').focus()
        }}
      >
        Skip to main content
      </a>
      <header>
        <Link to={[]} class="name">
          Headrace
        </Link>
        <nav aria-label="Views">
          {Object.entries(VIEWS)
            .filter(([, view]) => canAccess(view, me))
            .map(([key, view]) => (
              <Link key={key} to={key ? [key] : []} aria-current={key === first ? 'page' : undefined}>
                {view.name}
              </Link>
            ))}
        </nav>
        <Finder />
        {me.isAsked && (
          <div class="me">
            <span>{me.principal.replace(/^user:/, '')}</span>
            <button type="button" class="plain" onClick={() => remove('/v1/login').finally(() => location.reload())}>
              Log out
            </button>
          </div>
        )}
      </header>
      <main id="main" tabIndex={-1}>
        {View ? (
          <View key={[first, scope, name].join('/')} scope={scope} name={name} rest={rest} query={query} me={me} />
        ) : (
          <p>
            Page not found. <Link to={[]}>Go to the overview</Link>
          </p>
        )}
      </main>
      <footer>
        <a href="/console/licences.txt">Licences</a> <a href="/v1/openapi.json">OpenAPI</a>
      </footer>
    </>
  )
}

function Console() {
  const [needsLogin, setNeedsLogin] = useState(false)
  const me = usePolling(() => get('/v1/login'), ['me'], 0)
  useEffect(() => onUnauthorized(() => setNeedsLogin(true)), [])
  if (needsLogin || me.value?.principal === 'nobody') {
    return (
      <Login
        onDone={() => {
          setNeedsLogin(false)
          me.refresh()
        }}
      />
    )
  }
  if (me.value) {
    return <Frame me={me.value} />
  }
  return me.error ? (
    <main>
      <p class="problem" role="alert">
        {me.error.message}
      </p>
    </main>
  ) : null
}

render(<Console />, document.body)
