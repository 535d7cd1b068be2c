// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Runs the page in virtual time: timers fire back to back and advance the clocks. The first response to each request is
// cached and replayed with updated timestamps.
{
  const realFetch = fetch.bind(window)
  const begin = Date.now()
  const timers = new Map()
  const responses = new Map()
  const channel = new MessageChannel()
  let passed = 0
  let lastId = 0
  let inFlight = 0
  let isRunning = false

  Date.now = () => begin + Math.floor(passed)
  performance.now = () => passed
  window.setTimeout = (task, millis = 0, ...values) => {
    timers.set(++lastId, { at: passed + Number(millis || 0), run: () => task(...values) })
    return lastId
  }
  window.clearTimeout = id => timers.delete(id)
  window.requestAnimationFrame = task => setTimeout(() => task(passed), 16)
  window.cancelAnimationFrame = clearTimeout

  /** Repeats the last data point ten seconds later. */
  const later = (json, since) => {
    const { times, series, groups } = json
    const last = values => values.slice(-1)
    const next = Math.max(since, times.at(-1)) + 10_000
    return {
      ...json,
      times: next <= Date.now() ? [next] : [],
      series: Object.fromEntries(
        Object.entries(series).map(([name, values]) => [name, next <= Date.now() ? last(values) : []])
      ),
      groups: groups.map(group => ({
        ...group,
        unreadBytes: next <= Date.now() ? last(group.unreadBytes) : [],
        behindSeconds: next <= Date.now() ? last(group.behindSeconds) : []
      }))
    }
  }
  const cachedFetch = async (path, options) => {
    const url = new URL(path, location)
    const since = Number(url.searchParams.get('since') ?? 0)
    url.searchParams.delete('since')
    const key = `${url}`
    window.questions = (window.questions ?? 0) + 1
    if (!responses.has(key)) {
      const response = await realFetch(path, options)
      responses.set(key, { text: await response.text(), status: response.status })
      return new Response(responses.get(key).text, { status: response.status })
    }
    const { text, status } = responses.get(key)
    return new Response(url.pathname === '/metrics/history' ? JSON.stringify(later(JSON.parse(text), since)) : text, {
      status
    })
  }
  window.fetch = async (path, options) => {
    inFlight++
    try {
      return await cachedFetch(path, options)
    } finally {
      inFlight--
    }
  }

  let until = 0
  let done
  channel.port1.onmessage = () => {
    if (inFlight === 0) {
      const [id, next] = [...timers].reduce(
        (first, one) => (one[1].at < first[1].at ? one : first),
        [0, { at: Infinity }]
      )
      if (next.at > until) {
        isRunning = false
        done(passed)
        return
      }
      timers.delete(id)
      passed = Math.max(passed, next.at)
      next.run()
    }
    channel.port2.postMessage(0)
  }
  /** Advances virtual time by the given number of hours. */
  window.pass = hours =>
    new Promise(resolve => {
      until = passed + hours * 3_600_000
      done = resolve
      channel.port2.postMessage(0)
    })
}
