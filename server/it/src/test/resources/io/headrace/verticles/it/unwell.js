// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Injects faults into /health that a real server cannot sustain for the duration of a test: slow long-term storage, an
// unowned partition and a corrupt checkpoint. Also reports a stalled reader group, which would take minutes.
{
  const realFetch = fetch.bind(window)
  window.fetch = async (path, options) => {
    const response = await realFetch(path, options)
    if (path.startsWith('/metrics/history')) {
      const lags = [
        {
          group: new URL(path, location).searchParams.get('group') ?? 'shop/billing',
          unreadBytes: 100,
          behindSeconds: 400,
          stalledSeconds: 360
        }
      ]
      return Response.json({ ...(await response.json()), lags })
    }
    if (path !== '/health') {
      return response
    }
    const health = await response.json()
    health.longTermStorage.writersWait = true
    health.cluster = { zooKeeper: 'connected', moves: { 'segments-0': 'a -> b', 'segments-1': 'nobody -> a' } }
    health.problems = [
      {
        kind: 'checkpoint_corrupt',
        subject: 'segments-2',
        message: 'both copies are corrupt',
        remedy: 'check the storage'
      }
    ]
    return Response.json(health)
  }
}
