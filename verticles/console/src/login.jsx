// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { Field, Form } from './components.jsx'
import { post } from './server.js'

export function Login({ onDone }) {
  return (
    <main class="login">
      <h1>Headrace</h1>
      <Form
        button="Log in"
        action={async values => {
          await post('/v1/login', values)
          onDone()
        }}
      >
        <Field label="User" name="user" autocomplete="username" required autofocus />
        <Field label="Password" name="password" type="password" autocomplete="current-password" required />
      </Form>
      <p class="quiet">
        The server creates the user <code>admin</code> on first startup. The password file is listed in the{' '}
        <code>READY</code> line.
      </p>
    </main>
  )
}
