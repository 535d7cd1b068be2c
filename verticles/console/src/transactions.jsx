// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { useAsked } from './asked.js'
import { Commands, Empty, Form, Table, Waiting } from './parts.jsx'
import { get, remove, streamPath } from './server.js'
import { ago, moment, plural } from './units.js'

const ENDED = 50

export function Transactions({ scope, name }) {
  const path = `${streamPath(scope, name)}/transactions`
  const asked = useAsked(() => get(path), ['transactions'], 3000)
  const full = `${scope}/${name}`
  return (
    <>
      <Waiting asked={asked}>{({ open, count, ended }) => open.length + ended.length === 0
        ? (
          <Empty title="No transactions">
            <p>A transaction adds all of its events to the stream at once, or none. <code>./headrace write {full} --transaction</code> writes one from standard input.</p>
          </Empty>
        )
        : (
          <>
            <h2>Open</h2>
            {open.length === 0 ? <p class="quiet">None is open.</p> : (
              <>
                <Table caption="Open transactions" headings={['transaction', 'begun', 'aborted at', 'state', '']} rows={open.map(one => ({
                  key: one.transaction,
                  cells: [
                    <code>{one.transaction}</code>,
                    ago(Date.parse(one.begun)),
                    one.leaseEnds ? moment(Date.parse(one.leaseEnds)) : '',
                    one.owner ? `prepared by ${one.owner}` : one.state,
                    one.state === 'open' && <Form button="Abort" isBad sure={`Abort ${one.transaction}? Its events are lost.`} action={async () => {
                      await remove(`${path}/${one.transaction}`)
                      asked.again()
                    }} />
                  ]
                }))} />
                <p class="quiet">
                  Writers put off the time at which a transaction is aborted, for as long as they live.
                  {count > open.length && ` These are the oldest of ${count}.`}
                </p>
              </>
            )}
            <h2>Ended</h2>
            {ended.length === 0 ? <p class="quiet">None that the server remembers.</p> : <Table caption="Ended transactions" headings={['transaction', 'outcome']}
              rows={ended.slice(0, ENDED).map(one => ({ key: one.transaction, cells: [<code>{one.transaction}</code>, one.state] }))} />}
            {ended.length > ENDED && <p class="quiet">{plural(ended.length - ENDED, 'more')} not shown.</p>}
          </>
        )}</Waiting>
      <Commands of={[`./headrace transaction begin ${full}`, `./headrace transaction abort ${full} ID`, `./headrace transaction list ${full}`]} />
    </>
  )
}
