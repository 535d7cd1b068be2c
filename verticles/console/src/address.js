// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The address names the view with all its choices: #/streams/tour/letters/events?from=earliest

import { useEffect, useState } from 'preact/hooks'

const read = () => {
  const [path, query = ''] = location.hash.replace(/^#?\/?/, '').split('?')
  return {
    parts: path.split('/').filter(part => part).map(decodeURIComponent),
    query: Object.fromEntries(new URLSearchParams(query))
  }
}

export function address(parts, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  return `#/${parts.map(encodeURIComponent).join('/')}${given.length > 0 ? `?${new URLSearchParams(given)}` : ''}`
}

export const go = (parts, query) => { location.hash = address(parts, query) }

/** Changes choices of the present view. Going back leads to the view before, not to each choice. */
export function choose(changes) {
  const { parts, query } = read()
  history.replaceState(null, '', address(parts, { ...query, ...changes }))
  dispatchEvent(new HashChangeEvent('hashchange'))
}

export function useAddress() {
  const [now, set] = useState(read)
  useEffect(() => {
    const change = () => set(read())
    addEventListener('hashchange', change)
    // It may have changed before anybody listened.
    change()
    return () => removeEventListener('hashchange', change)
  }, [])
  return now
}
