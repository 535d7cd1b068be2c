// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Formats event payloads as JSON, text, hex or Avro.

import { bytesOf } from '/v1/client.js'

const SHOWN_BYTES = 4096
const MAX_CHARACTERS = 200_000
const MAX_INDENTS = 40

/** Limits the number of elements that one event adds to the page. */
const MAX_HIGHLIGHTED_CHARACTERS = 20_000

/** Matches a JSON token: string, empty object or array, punctuation, number or literal. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g

/** Parses JSON. As with Avro, large integers become strings because JavaScript would round them. */
const parseJson = text => {
  try {
    const value = JSON.parse(text)
    return /\d{16}/.test(text)
      ? JSON.parse(text.replace(TOKENS, token => (/^-?\d{16,}$/.test(token) ? `"${token}"` : token)))
      : value
  } catch {
    return undefined
  }
}

/** Pretty-prints JSON from its source text to preserve number precision. */
function prettyPrint(json) {
  let depth = 0
  const newLine = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENTS))}`
  return json
    .match(TOKENS)
    .map(token => {
      switch (token) {
        case '{':
        case '[':
          depth++
          return token + newLine()
        case '}':
        case ']':
          depth--
          return newLine() + token
        case ',':
          return token + newLine()
        case ':':
          return ': '
        // Decode Unicode escapes for readability.
        default:
          return token.includes('\\') ? JSON.stringify(JSON.parse(token)) : token
      }
    })
    .join('')
}

/** Matches a name, a string that may be cut off, a number or literal, or the text between them. */
const HIGHLIGHTS = /("(?:[^"\\]|\\.)*"(?=\s*:))|("(?:[^"\\]|\\.)*"?)|([^\s{}[\],:"]+)|[\s{}[\],:]+/g

/** Splits JSON, which may be truncated, into parts of the kind name, string, literal or undefined. */
export const highlight = json => [
  ...Array.from(json.slice(0, MAX_HIGHLIGHTED_CHARACTERS).matchAll(HIGHLIGHTS), ([part, name, string, literal]) => ({
    part,
    kind: name ? 'name' : string ? 'string' : literal && 'literal'
  })),
  { part: json.slice(MAX_HIGHLIGHTED_CHARACTERS) }
]

const truncate = text =>
  text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}… (${text.length} characters)` : text

/** Returns a hex dump with 16 bytes per line and an ASCII column. */
function dump(bytes) {
  const lines = []
  for (let i = 0; i < Math.min(bytes.length, SHOWN_BYTES); i += 16) {
    const some = [...bytes.subarray(i, i + 16)]
    const pairs = some.map(one => one.toString(16).padStart(2, '0')).join(' ')
    lines.push(
      `${i.toString(16).padStart(6, '0')}  ${pairs.padEnd(47)}  ${some.map(one => (one > 31 && one < 127 ? String.fromCharCode(one) : '·')).join('')}`
    )
  }
  return lines.join('\n') + (bytes.length > SHOWN_BYTES ? `\n… ${bytes.length} bytes` : '')
}

/**
 * Creates a formatter that returns an event's one-line summary and full text.
 *
 * @param as auto, text, hex or avro
 * @param decode Avro decoder
 */
export const reader = (as, decode) => event => {
  if (event.tombstone) {
    return { line: '(null)', all: 'This record is a tombstone: its value is null.' }
  }
  if (as === 'avro' && decode) {
    try {
      const value = decode(bytesOf(event))
      return { line: JSON.stringify(value), all: JSON.stringify(value, null, 2), value }
    } catch (error) {
      return { line: error.message, all: `${error.message}\n\n${dump(bytesOf(event))}`, isInvalid: true }
    }
  }
  if (as === 'hex' || event.base64 !== undefined) {
    const bytes = bytesOf(event)
    return { line: dump(bytes.subarray(0, 16)).slice(8), all: dump(bytes) }
  }
  const value = as === 'auto' ? parseJson(event.text) : undefined
  return {
    line: event.text.slice(0, 500),
    all: truncate(typeof value === 'object' && value ? prettyPrint(event.text) : event.text),
    value
  }
}

/** Creates an event filter from a case-insensitive substring of the value or key, or from `field.of.json=value`. */
export function matcher(find) {
  const field = find.match(/^([\w.-]+)=(.+)$/)
  const text = find.toLowerCase()
  return (event, { line, all, value }) => {
    if (field && typeof (value ?? parseJson(event.text ?? '')) === 'object') {
      const found = field[1].split('.').reduce((of, name) => of?.[name], value ?? parseJson(event.text))
      if (found !== undefined) {
        return String(found) === field[2]
      }
    }
    return [event.text ?? all ?? line, event.key ?? ''].some(part => part.toLowerCase().includes(text))
  }
}
