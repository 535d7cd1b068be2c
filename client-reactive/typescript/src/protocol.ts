// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { HeadraceError } from './errors.js'

/** The slowest link on which an announced large message still arrives. */
export const MIN_BYTES_PER_SECOND = 4096

export const SUBPROTOCOL = 'headrace.json.v2'

/** A message in either direction. /v1/asyncapi.json specifies the fields of each operation. */
export interface Message {
  op: string
  id: string
  [field: string]: any
}

export const errorOf = (message: Message) => new HeadraceError(message.status, message.detail)

/** Returns a unique name. `crypto.randomUUID` is not available to pages served over plain HTTP. */
export const randomName = () =>
  `js-${Array.from(crypto.getRandomValues(new Uint32Array(4)), part => part.toString(36)).join('-')}`
