// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Adds faults to /health that a real server cannot be kept in for as long as a test looks: a long-term storage that works but is
// too slow, a partition between two owners, and a corrupt checkpoint.
{
  const realFetch = fetch.bind(window)
  window.fetch = async (path, options) => {
    const answer = await realFetch(path, options)
    if (path !== '/health') {
      return answer
    }
    const health = await answer.json()
    health.longTermStorage.writersWait = true
    health.cluster = { zooKeeper: 'connected', moves: { 'segments-0': 'a -> b', 'segments-1': 'nobody -> a' } }
    health.problems = [{ kind: 'checkpoint_corrupt', subject: 'segments-2', message: 'both copies are corrupt', remedy: 'check the storage' }]
    return Response.json(health)
  }
}
