// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Records when the overview first renders, in milliseconds since navigation start.
{
  const moments = (window.moments = {})
  const poll = () => {
    moments.words ??= document.querySelector('h1') ? Math.round(performance.now()) : undefined
    moments.charts ??= document.querySelector('.chart canvas') ? Math.round(performance.now()) : undefined
    if (!moments.charts) {
      setTimeout(poll, 1)
    }
  }
  poll()
}
