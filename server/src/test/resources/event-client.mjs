// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Runs the commands of a ProcessEventClient. Arguments: the client bundle, a hosts file, and the gateways.
import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'

const [bundle, hostsFile, ...gateways] = process.argv.slice(2)

// Node.js has no option for another hosts file.
dns.lookup = (host, options, callback) => {
  const entries = readFileSync(hostsFile, 'utf8').split('\n')
  const [address] = entries.map(entry => entry.split(' ')).find(names => names.includes(host))
  process.nextTick(() => (options.all ? callback(null, [{ address, family: 4 }]) : callback(null, address, 4)))
}

const { HeadraceClient } = await import(`data:text/javascript;base64,${readFileSync(bundle, 'base64')}`)
const client = new HeadraceClient(gateways, { onRetry: error => console.error(new Date(), error.message) })
let producer

const commands = {
  async write(stream, key, text) {
    producer ??= client.producer(stream)
    await producer.publish({ key, text })
  },
  async read(stream, count) {
    const events = client.subscribe(stream, { from: 'earliest' })
    for (let i = 0; i < count; i++) {
      console.log(`event ${(await events.next()).value.text}`)
    }
    events.close()
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(' ')
  console.log(`end ${await commands[command](...words).then(() => '', String)}`)
}
client.close()
