// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

export type { AppendOptions } from './append.js'
export { HeadraceClient } from './client.js'
export type { ClientOptions } from './connection.js'
export type { BatchHandler, BatchOptions, Consumer, ConsumerOptions, Handler } from './consumer.js'
export type { Delivery, NackOptions } from './delivery.js'
export { HeadraceError, PositionConflictError } from './errors.js'
export { bytesOf } from './events.js'
export type { Envelope, EventLocation, Header, Publishable, StreamEvent } from './events.js'
export type { GroupReader, JoinOptions, MemberOptions } from './group.js'
export type { Producer, ProducerOptions } from './producer.js'
export type { SubscribeOptions, Subscription } from './subscription.js'
