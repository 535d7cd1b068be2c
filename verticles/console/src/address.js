// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Hash routing. The URL encodes the view and its options: #/streams/tour/letters/events?from=earliest

import { useEffect, useState } from 'preact/hooks'

const read = () => {
  const [path, query = ''] = location.hash.replace(/^#?\/?/, '').split('?')
  return {
    parts: path
      .split('/')
      .filter(part => part)
      .map(decodeURIComponent),
    query: Object.fromEntries(new URLSearchParams(query))
  }
}

export function address(parts, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  return `#/${parts.map(encodeURIComponent).join('/')}${given.length > 0 ? `?${new URLSearchParams(given)}` : ''}`
}

export const go = (parts, query) => {
  location.hash = address(parts, query)
}

/** Updates the current view's query parameters without adding a browser history entry. */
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
    // The hash may have changed before the listener was registered.
    change()
    return () => removeEventListener('hashchange', change)
  }, [])
  return now
}
