// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Parts that all views are made of. What comes from the server becomes text, never markup.

import { useEffect, useRef, useState } from 'preact/hooks'
import { address } from './address.js'

export const Link = ({ to, query, children, ...others }) => <a href={address(to, query)} {...others}>{children}</a>

/** The head of a view: what it is about, and how it is. */
export function Title({ children, aside }) {
  return <div class="title"><h1>{children}</h1>{aside && <div class="aside">{aside}</div>}</div>
}

export const Problem = ({ error }) => error ? <p class="problem" role="alert">{error.message}</p> : null

/** What stands there until a question is answered. Short waits are not worth a word. */
export function Waiting({ asked, children }) {
  return asked.value === undefined
    ? asked.error ? <Problem error={asked.error} /> : <p class="waiting">Asking the server…</p>
    : <>{asked.error && <Problem error={asked.error} />}{children(asked.value)}</>
}

/** Numbers and words about something: pairs of a name and what is to be said. */
export function Facts({ of }) {
  return (
    <dl class="facts">
      {of.filter(fact => fact).map(([name, value, note]) =>
        <div key={name}><dt>{name}</dt><dd>{value}{note && <small> {note}</small>}</dd></div>)}
    </dl>
  )
}

/**
 * A table. Headings that begin with # are of numbers.
 *
 * @param rows each with a key and cells
 */
export function Table({ caption, headings, rows }) {
  const isNumber = headings.map(heading => heading.startsWith('#'))
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={caption}>
      <table>
        <thead>
          <tr>{headings.map((heading, i) => heading
            ? <th key={i} scope="col" class={isNumber[i] ? 'number' : ''}>{heading.replace('#', '')}</th>
            : <td key={i} />)}</tr>
        </thead>
        <tbody>
          {rows.map(({ key, cells, ...others }) =>
            <tr key={key} {...others}>{cells.map((cell, i) => <td key={i} class={isNumber[i] ? 'number' : ''}>{cell}</td>)}</tr>)}
        </tbody>
      </table>
    </div>
  )
}

async function copy(text) {
  try {
    await navigator.clipboard.writeText(text)
  } catch {
    // Pages without encryption may not do that on some hosts.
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

/** Lines that can be copied into a shell or a program. */
export function Code({ children }) {
  const text = [].concat(children).join('')
  return <div class="code"><pre tabIndex={0}>{text}</pre><Copy text={text} name="Copy these lines" /></div>
}

/** What the view shows, or does, as a command line. */
export function Commands({ of, children }) {
  return (
    <details class="commands">
      <summary>On the command line</summary>
      {children}
      <Code>{of.join('\n')}</Code>
    </details>
  )
}

/** What stands in place of nothing: how to begin. */
export function Empty({ title, children }) {
  return <section class="empty"><h2>{title}</h2>{children}</section>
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
 * A form that hands the values of its fields, by their names, to an action. Beside its button stands what that returns, or
 * what went wrong.
 *
 * @param sure asks before it is done
 */
export function Form({ button, action, sure, children, isBad, onInput }) {
  const [state, set] = useState({})
  const submit = async event => {
    event.preventDefault()
    const form = event.currentTarget
    if (sure && !confirm(sure)) {
      return
    }
    set({ isBusy: true })
    try {
      set({ said: await action(Object.fromEntries(new FormData(form)), form) })
    } catch (error) {
      set({ error })
    }
  }
  return (
    <form onSubmit={submit} onInput={onInput}>
      {children}
      <button disabled={state.isBusy} class={isBad ? 'bad' : ''}>{button}</button>
      <output class={state.error ? 'problem' : ''}>{state.error?.message ?? state.said}</output>
    </form>
  )
}

/** Something that is not seen before somebody asks for it. */
export function More({ title, children, ...others }) {
  return <details class="more" {...others}><summary>{title}</summary>{children}</details>
}

/** Choices of which one is in force. */
export function Choice({ label, options, value, onChoose }) {
  return (
    <div class="choice" role="group" aria-label={label}>
      {Object.entries(options).map(([key, text]) =>
        <button type="button" key={key} aria-pressed={key === value} onClick={() => onChoose(key)}>{text}</button>)}
    </div>
  )
}

/** Whether an element can be seen, for rows that ask the server something. */
export function useInSight() {
  const element = useRef()
  const [isInSight, set] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver(entries => set(entries[entries.length - 1].isIntersecting))
    observer.observe(element.current)
    return () => observer.disconnect()
  }, [])
  return [element, isInSight]
}
