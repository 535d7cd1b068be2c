// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Shared components. Server data is always rendered as text, never as markup.

import { useEffect, useRef, useState } from 'preact/hooks'
import { address } from './address.js'

export const Link = ({ to, query, children, ...others }) => (
  <a href={address(to, query)} {...others}>
    {children}
  </a>
)

/** View heading with an optional status. */
export function Title({ children, aside }) {
  return (
    <div class="title">
      <h1>{children}</h1>
      {aside && <div class="aside">{aside}</div>}
    </div>
  )
}

export const Problem = ({ error }) =>
  error ? (
    <p class="problem" role="alert">
      {error.message}
    </p>
  ) : null

/** Shows a placeholder until a request completes. The placeholder stays hidden during short waits. */
export function Loader({ result, children }) {
  return result.value === undefined ? (
    result.error ? (
      <Problem error={result.error} />
    ) : (
      <p class="waiting">Loading…</p>
    )
  ) : (
    <>
      {result.error && <Problem error={result.error} />}
      {children(result.value)}
    </>
  )
}

/** Renders a list of name-value pairs. */
export function PropertyList({ of }) {
  return (
    <dl class="facts">
      {of
        .filter(fact => fact)
        .map(([name, value, note]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              {value}
              {note && <small> {note}</small>}
            </dd>
          </div>
        ))}
    </dl>
  )
}

/**
 * Renders a table. A heading that starts with # marks a numeric column.
 *
 * @param rows rows, each with a key and cells
 */
export function Table({ caption, headings, rows }) {
  const isNumber = headings.map(heading => heading.startsWith('#'))
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={caption}>
      <table>
        <thead>
          <tr>
            {headings.map((heading, i) =>
              heading ? (
                <th key={i} scope="col" class={isNumber[i] ? 'number' : ''}>
                  {heading.replace('#', '')}
                </th>
              ) : (
                <td key={i} />
              )
            )}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ key, cells, ...others }) => (
            <tr key={key} {...others}>
              {cells.map((cell, i) => (
                <td key={i} class={isNumber[i] ? 'number' : ''}>
                  {cell}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

async function copy(text) {
  try {
    await navigator.clipboard.writeText(text)
  } catch {
    // The Clipboard API is unavailable outside secure contexts.
    const field = document.body.appendChild(document.createElement('textarea'))
    field.value = text
    field.select()
    document.execCommand('copy')
    field.remove()
  }
}

export function Copy({ text, label = 'Copy', name }) {
  const [isDone, done] = useState(false)
  useEffect(() => {
    if (isDone) {
      const timer = setTimeout(() => done(false), 1500)
      return () => clearTimeout(timer)
    }
  }, [isDone])
  return (
    <button type="button" class="copy" aria-label={name} onClick={() => copy(text).then(() => done(true))}>
      {isDone ? 'Copied' : label}
    </button>
  )
}

/** Code block with a copy button. */
export function Code({ children }) {
  const text = [].concat(children).join('')
  return (
    <div class="code">
      <pre tabIndex={0}>{text}</pre>
      <Copy text={text} name="Copy code" />
    </div>
  )
}

/** Shows the CLI equivalent of a view. */
export function Commands({ of, children }) {
  return (
    <details class="commands">
      <summary>On the command line</summary>
      {children}
      <Code>{of.join('\n')}</Code>
    </details>
  )
}

/** Empty state with getting-started instructions. */
export function Empty({ title, children }) {
  return (
    <section class="empty">
      <h2>{title}</h2>
      {children}
    </section>
  )
}

export function Field({ label, hint, children, ...properties }) {
  return (
    <label>
      <span>{label}</span>
      {children ? <select {...properties}>{children}</select> : <input {...properties} />}
      {hint && <small>{hint}</small>}
    </label>
  )
}

/**
 * Passes the field values, keyed by name, to an action and shows the result or error next to the button.
 *
 * @param confirmation prompt to confirm before submitting
 */
export function Form({ button, action, confirmation, children, isCritical, onInput }) {
  const [state, set] = useState({})
  const submit = async event => {
    event.preventDefault()
    const form = event.currentTarget
    if (confirmation && !confirm(confirmation)) {
      return
    }
    set({ isBusy: true })
    try {
      set({ statusText: await action(Object.fromEntries(new FormData(form)), form) })
    } catch (error) {
      set({ error })
    }
  }
  return (
    <form onSubmit={submit} onInput={onInput}>
      {children}
      <button disabled={state.isBusy} class={isCritical ? 'bad' : ''}>
        {button}
      </button>
      <output class={state.error ? 'problem' : ''}>{state.error?.message ?? state.statusText}</output>
    </form>
  )
}

/** Collapsible section. */
export function Collapsible({ title, children, ...others }) {
  return (
    <details class="more" {...others}>
      <summary>{title}</summary>
      {children}
    </details>
  )
}

/** Single-choice button group. */
export function Choice({ label, options, value, onChoose }) {
  return (
    <div class="choice" role="group" aria-label={label}>
      {Object.entries(options).map(([key, text]) => (
        <button type="button" key={key} aria-pressed={key === value} onClick={() => onChoose(key)}>
          {text}
        </button>
      ))}
    </div>
  )
}

/** Tracks whether an element is in the viewport, so that only visible rows poll the server. */
export function useInViewport() {
  const element = useRef()
  const [isInViewport, set] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver(entries => set(entries[entries.length - 1].isIntersecting))
    observer.observe(element.current)
    return () => observer.disconnect()
  }, [])
  return [element, isInViewport]
}
