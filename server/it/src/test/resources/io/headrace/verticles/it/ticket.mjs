// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Uses a stream and a table with tickets for the prefix ann/, before and after a renewal.
import assert from 'node:assert/strict'

const [gateway, authorization, grants] = process.argv.slice(2)
const source = await (await fetch(`${gateway}/v1/client.js`)).text()
const { HeadraceClient } = await import(`data:text/javascript,${encodeURIComponent(source)}`)

let lifetime = 4
let onIssued = () => {}
async function token() {
  const body = JSON.stringify({ subject: 'ann', lifetime, grants: JSON.parse(grants) })
  const headers = { authorization, 'Content-Type': 'application/json' }
  const { ticket } = await (await fetch(`${gateway}/v1/tickets`, { method: 'POST', headers, body })).json()
  lifetime = 3600
  onIssued()
  return ticket
}

async function until(iterable, isWanted) {
  for await (const item of iterable) {
    if (isWanted(item)) {
      return
    }
  }
  assert.fail('the iteration has ended')
}

let tickets = 0
const renewed = new Promise(resolve => (onIssued = () => ++tickets === 2 && resolve()))
const client = new HeadraceClient(gateway, { token })
const received = Promise.all([
  until(client.subscribe('s/t', { keyPrefix: 'ann/', from: 'earliest' }), event => event.text === 'renewed'),
  until(client.watch('s/t', { prefix: 'ann/' }), entries => entries.has('ann/script'))
])
const producer = client.producer('s/t')
await producer.publish({ key: 'ann/script', text: 'first' })
await renewed

const denied = { status: 403 }
await assert.rejects(until(client.subscribe('s/t'), Boolean), denied)
await assert.rejects(until(client.watch('s/t'), Boolean), denied)
await assert.rejects(client.producer('s/t').publish({ key: 'bob', text: 'forged' }), denied)
await assert.rejects(client.table('s/t').remove('bob'), denied)

await producer.publish({ key: 'ann/script', text: 'renewed' })
await client.table('s/t').put('ann/script', 'stored')
await received
await client.close()
console.log('passed')
