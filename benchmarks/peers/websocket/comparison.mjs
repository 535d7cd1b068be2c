// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { once } from 'node:events'
import { rmSync } from 'node:fs'

const format = value => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
const cell = values =>
  values ? `${format(values[(values.length - 1) >> 1])} (${format(values[0])}–${format(values.at(-1))})` : ''

/**
 * Measures the servers in turn, and prints a table with the median and the range of each measurement.
 *
 * @param servers by column, a function that starts a server in the directory `data`, which is deleted afterwards
 * @param measure receives a server, and a function that records a named value
 */
export async function compare(servers, rounds, data, measure) {
  const results = {}
  process.setMaxListeners(0)
  process.on('SIGTERM', () => process.exit(143))
  for (let round = 0; round < rounds; round++) {
    for (const [name, start] of Object.entries(servers)) {
      const server = await start()
      await measure(server, (measurement, value) => {
        console.error(`${name}: ${measurement}: ${value}`)
        results[measurement] ??= {}
        results[measurement][name] = [...(results[measurement][name] ?? []), value].sort((a, b) => a - b)
      })
      server.child.kill('SIGKILL')
      await once(server.child, 'exit')
      rmSync(data, { recursive: true })
    }
  }
  const names = Object.keys(servers)
  console.log(`| Measurement | ${names.join(' | ')} |\n|---|${'---:|'.repeat(names.length)}`)
  for (const [measurement, byServer] of Object.entries(results)) {
    console.log(`| ${measurement} | ${names.map(name => cell(byServer[name])).join(' | ')} |`)
  }
}
