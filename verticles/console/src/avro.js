// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Avro binary decoder; see https://avro.apache.org/docs/1.12.0/specification

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string']

const hex = bytes => Array.from(bytes, one => one.toString(16).padStart(2, '0')).join('')

/** Compiles a schema into a decoder function. Throws if the schema is invalid. */
export function avro(schema) {
  const named = new Map()

  const compile = (type, space = '') => {
    if (Array.isArray(type)) {
      const branches = type.map(branch => compile(branch, space))
      return input => {
        const branch = branches[input.int()]
        if (!branch) {
          throw new Error('The event does not match the schema: unknown union branch.')
        }
        return branch(input)
      }
    }
    if (typeof type === 'string') {
      if (PRIMITIVES.includes(type)) {
        return input => input[type]()
      }
      const full = type.includes('.') || !space ? type : `${space}.${type}`
      if (!named.has(full) && !named.has(type)) {
        throw new Error(`The schema references an undefined type: ${type}`)
      }
      // Resolve lazily, because the type may be recursive.
      return input => (named.get(full) ?? named.get(type))(input)
    }
    const own = type.namespace ?? (type.name?.includes('.') ? type.name.replace(/\.[^.]*$/, '') : space)
    const name = type.name && (type.name.includes('.') || !own ? type.name : `${own}.${type.name}`)
    const define = read => {
      named.set(name, read)
      return read
    }
    switch (type.type) {
      case 'record':
      case 'error': {
        const fields = []
        const read = define(input => Object.fromEntries(fields.map(([field, of]) => [field, of(input)])))
        type.fields.forEach(field => fields.push([field.name, compile(field.type, own)]))
        return read
      }
      case 'enum':
        return define(input => type.symbols[input.int()])
      case 'fixed':
        return define(input => hex(input.take(type.size)))
      case 'array': {
        const of = compile(type.items, own)
        return input => input.blocks(() => of(input))
      }
      case 'map': {
        const of = compile(type.values, own)
        return input => Object.fromEntries(input.blocks(() => [input.string(), of(input)]))
      }
      default:
        return compile(type.type, own)
    }
  }

  const read = compile(schema)
  return bytes => {
    const input = new Input(bytes)
    const value = read(input)
    if (input.at !== bytes.length) {
      throw new Error(`The event does not match the schema: ${bytes.length - input.at} trailing bytes.`)
    }
    return value
  }
}

class Input {
  constructor(bytes) {
    this.data = bytes
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.at = 0
  }

  take(length) {
    if (length < 0 || this.at + length > this.data.length) {
      throw new Error('The event does not match the schema: unexpected end of data.')
    }
    this.at += length
    return this.data.subarray(this.at - length, this.at)
  }

  long() {
    let value = 0n
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const [byte] = this.take(1)
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) {
        break
      }
    }
    const signed = BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n))
    const number = Number(signed)
    return Number.isSafeInteger(number) ? number : signed.toString()
  }

  int() {
    return Number(this.long())
  }
  null() {
    return null
  }
  boolean() {
    return this.take(1)[0] === 1
  }
  float() {
    this.take(4)
    return this.view.getFloat32(this.at - 4, true)
  }
  double() {
    this.take(8)
    return this.view.getFloat64(this.at - 8, true)
  }
  bytes() {
    return hex(this.take(this.int()))
  }
  string() {
    return new TextDecoder().decode(this.take(this.int()))
  }

  blocks(element) {
    const all = []
    for (let count = this.int(); count !== 0; count = this.int()) {
      if (count < 0) {
        this.long()
      }
      if (Math.abs(count) > this.data.length) {
        throw new Error('The event does not match the schema: too many elements.')
      }
      for (let i = 0; i < Math.abs(count); i++) {
        all.push(element())
      }
    }
    return all
  }
}
