// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// What an event says: as JSON, text, bytes, or Avro.

const SHOWN_BYTES = 4096
const MOST_CHARACTERS = 200_000
const MOST_INDENTS = 40

const bytesOf = ({ text, base64 }) => base64 === undefined
  ? new TextEncoder().encode(text)
  : Uint8Array.from(atob(base64), character => character.charCodeAt(0))

/** Of JSON: a string, an empty object or array, a sign, or a number or word. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g

/** Long whole numbers become strings, as those of Avro do: JavaScript would round them. */
const parsed = text => {
  try {
    const value = JSON.parse(text)
    return /\d{16}/.test(text) ? JSON.parse(text.replace(TOKENS, token => /^-?\d{16,}$/.test(token) ? `"${token}"` : token)) : value
  } catch {
    return undefined
  }
}

/** Lays JSON out in lines. It goes by the text and not by the value, so that numbers keep all their digits. */
function indented(json) {
  let depth = 0
  const newLine = () => `\n${'  '.repeat(Math.min(depth, MOST_INDENTS))}`
  return json.match(TOKENS).map(token => {
    switch (token) {
      case '{': case '[':
        depth++
        return token + newLine()
      case '}': case ']':
        depth--
        return newLine() + token
      case ',': return token + newLine()
      case ':': return ': '
      // Letters that were escaped can be read then.
      default: return token.includes('\\') ? JSON.stringify(JSON.parse(token)) : token
    }
  }).join('')
}

const shortened = text => text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS)}… (${text.length} characters)` : text

/** Sixteen bytes in a line, with what is text in them. */
function dump(bytes) {
  const lines = []
  for (let i = 0; i < Math.min(bytes.length, SHOWN_BYTES); i += 16) {
    const some = [...bytes.subarray(i, i + 16)]
    const pairs = some.map(one => one.toString(16).padStart(2, '0')).join(' ')
    lines.push(`${i.toString(16).padStart(6, '0')}  ${pairs.padEnd(47)}  ${some.map(one => one > 31 && one < 127 ? String.fromCharCode(one) : '·').join('')}`)
  }
  return lines.join('\n') + (bytes.length > SHOWN_BYTES ? `\n… ${bytes.length} bytes` : '')
}

/**
 * Makes a function from an event to what is shown of it: a line, and all of it.
 *
 * @param as auto, text, hex or avro
 * @param decode of Avro
 */
export const reader = (as, decode) => event => {
  if (as === 'avro' && decode) {
    try {
      const value = decode(bytesOf(event))
      return { line: JSON.stringify(value), all: JSON.stringify(value, null, 2), value }
    } catch (error) {
      return { line: error.message, all: `${error.message}\n\n${dump(bytesOf(event))}`, isWrong: true }
    }
  }
  if (as === 'hex' || event.base64 !== undefined) {
    const bytes = bytesOf(event)
    return { line: dump(bytes.subarray(0, 16)).slice(8), all: dump(bytes) }
  }
  const value = as === 'auto' ? parsed(event.text) : undefined
  return { line: event.text.slice(0, 500), all: shortened(typeof value === 'object' && value ? indented(event.text) : event.text), value }
}

/** Whether an event is one of those looked for: some text in any case, or `field.of.json=value`. */
export function matcher(find) {
  const field = find.match(/^([\w.-]+)=(.+)$/)
  const text = find.toLowerCase()
  return (event, { line, all, value }) => {
    if (field && typeof (value ?? parsed(event.text ?? '')) === 'object') {
      const found = field[1].split('.').reduce((of, name) => of?.[name], value ?? parsed(event.text))
      if (found !== undefined) {
        return String(found) === field[2]
      }
    }
    return (event.text ?? all ?? line).toLowerCase().includes(text)
  }
}
