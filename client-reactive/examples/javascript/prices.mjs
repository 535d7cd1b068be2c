// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Keeps a table at the latest price of each product: node prices.mjs SCOPE/GROUP TABLE_URL GATEWAY_URL...

import { HeadraceClient } from '@headrace/client'

const [group, table, ...gateways] = process.argv.slice(2)
const client = new HeadraceClient(gateways, { token: process.env.ACCESS_TOKEN })
const consumer = client.handle(group, async ({ key, text }) => {
  const response = await fetch(`${table}/${encodeURIComponent(key)}`, { method: 'PUT', body: text })
  if (!response.ok) {
    throw new Error(`the table responded with status ${response.status}`)
  }
})
process.once('SIGTERM', () => consumer.close())
await consumer.completion
