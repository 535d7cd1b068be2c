// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { useEffect, useRef, useState } from 'preact/hooks'

/** Of all time, at most a tenth is spent on questions, unless answers take longer than a second. */
const PAUSE_FACTOR = 9

const whenSeen = () => document.hidden
  ? new Promise(resolve => document.addEventListener('visibilitychange', resolve, { once: true })).then(whenSeen)
  : Promise.resolve()

/**
 * What a question to the server has brought: `value`, `error`, and `again` to ask at once. It is asked anew after each pause while
 * somebody looks, and from the beginning when `about` changes.
 *
 * @param millis the pause; 0 to ask once
 */
export function useAsked(question, about, millis = 5000) {
  const [state, set] = useState({ about: undefined })
  const asker = useRef()
  const now = useRef()
  now.current = { question, millis }
  const key = JSON.stringify(about)
  useEffect(() => {
    let isOver = false
    let timer
    let number = 0
    const ask = async () => {
      const mine = ++number
      clearTimeout(timer)
      const began = performance.now()
      let next
      try {
        const value = await now.current.question()
        next = () => ({ about: key, value })
      } catch (error) {
        next = before => ({ about: key, value: before.about === key ? before.value : undefined, error })
      }
      if (isOver || mine !== number) {
        return
      }
      set(next)
      const pause = now.current.millis
      if (pause > 0) {
        timer = setTimeout(async () => {
          await whenSeen()
          if (!isOver && mine === number) {
            ask()
          }
        }, Math.max(pause, Math.min(10_000, PAUSE_FACTOR * (performance.now() - began))))
      }
    }
    asker.current = ask
    ask()
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [key])
  const isNow = state.about === key
  return { value: isNow ? state.value : undefined, error: isNow ? state.error : undefined, again: () => asker.current?.() }
}

/**
 * What a change would do, as the server has told in a preview: the `plan`, `preview` to ask for one, and `forget` for when the input
 * changes. An answer that comes after that is about an input which nobody sees any more, and is dropped.
 */
export function usePlan() {
  const [plan, set] = useState()
  const number = useRef(0)
  const forget = () => {
    number.current++
    set(undefined)
  }
  const preview = async question => {
    forget()
    const mine = number.current
    const answer = await question()
    if (mine === number.current) {
      set(answer)
    }
  }
  return { plan, preview, forget }
}
