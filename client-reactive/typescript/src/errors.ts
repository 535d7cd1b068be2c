// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

/** A failure reported by the server or detected by the client. */
export class HeadraceError extends Error {
  override readonly name = 'HeadraceError'

  /** @param status the equivalent HTTP status, or 0 if the connection was lost or closed */
  constructor(
    readonly status: number,
    message: string,
    options?: ErrorOptions
  ) {
    super(message, options)
  }
}

/** The stream does not end at the position that an append expected. None of its events were stored. */
export class PositionConflictError extends HeadraceError {
  /** @param position the end of the stream, as observed just after the conflict */
  constructor(
    message: string,
    readonly position: string
  ) {
    super(409, message)
  }
}

/** Returns whether repeating the request may succeed. */
export const isTransient = (error: HeadraceError) => [408, 429, 502, 503, 504].includes(error.status)

export function requireRange(name: string, value: number, min: number, max: number): number {
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new RangeError(`${name} must be an integer between ${min} and ${max}, got ${value}`)
  }
  return value
}
