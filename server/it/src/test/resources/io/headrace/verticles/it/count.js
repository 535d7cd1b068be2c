// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Counts the WebSocket events that a page requests and receives.
window.asked = 0
window.got = 0
window.WebSocket = class extends WebSocket {
  constructor(...values) {
    super(...values)
    this.addEventListener('message', ({ data }) => {
      window.got += JSON.parse(data).events?.length ?? 0
    })
  }

  send(text) {
    window.asked += JSON.parse(text).permits ?? 0
    super.send(text)
  }
}
