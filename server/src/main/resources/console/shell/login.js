import { useEffect, useState } from "preact/hooks";
import { Button, Card, Dialog, ErrorBanner, Field, Form } from "../components/index.js";
import { html } from "../lib/html.js";
import { logIn, loginRequested, logOut, useSession } from "../lib/session.js";

/** Returns the `fields` of a login form, its `submit` handler, and whether it is `busy`. */
function useLoginForm() {
  const session = useSession();
  const [token, setToken] = useState("");
  const [{ busy, error }, setAttempt] = useState({ error: session.error });

  async function submit() {
    // Other characters cannot be sent in a header, and the browser would not say why.
    if (!/^[!-~]+$/.test(token.trim())) {
      return setAttempt({ error: new Error("this is not a token; a token starts with `qt_`") });
    }
    setAttempt({ busy: true });
    await logIn(token.trim()).catch((error) => setAttempt({ error }));
  }
  const fields = html`
    <${ErrorBanner} error=${error} />
    <${Field}
      label="Token"
      type="password"
      placeholder="qt_…"
      hint="The token is kept until you log out or close this tab."
      mono
      required
      autofocus
      value=${token}
      onInput=${setToken}
    />
  `;
  return { fields, submit, busy };
}

/** Asks for a bearer token without closing the current page. */
export function LoginDialog() {
  const { fields, submit, busy } = useLoginForm();
  const required = useSession().phase === "login";
  const close = required ? logOut : () => loginRequested.set(false);
  return html`
    <${Dialog}
      title="Log in"
      busy=${busy}
      unsaved=${required}
      onSubmit=${submit}
      onClose=${close}
      footer=${html`
        <${Button} disabled=${busy} onClick=${close}>${required ? "Log out" : "Cancel"}<//>
        <${Button} type="submit" variant="primary" busy=${busy}>Log in<//>
      `}
    >
      ${required && html`<p>Log in again to continue where you left off.</p>`} ${fields}
      <p class="muted">
        An administrator can create a token with <code>quorate auth token create USER</code>.
      </p>
    <//>
  `;
}

/** The page that asks for a bearer token. */
export function Login() {
  const { fields, submit, busy } = useLoginForm();
  useEffect(() => {
    document.title = "Log in · Quorate";
    document.querySelector("input").focus();
  }, []);
  return html`
    <main class="login stack">
      <div class="brand"><img src="favicon.svg" alt="" width="32" height="32" />Quorate</div>
      <${Card}>
        <${Form} class="stack" onSubmit=${submit}>
          <div>
            <h1>Log in</h1>
            <p class="muted">This cluster requires authentication.</p>
          </div>
          ${fields}
          <${Button} type="submit" variant="primary" busy=${busy}>Log in<//>
        <//>
      <//>
      <p class="muted">An administrator can create a token with this command:</p>
      <pre>quorate auth token create USER --ttl 8h</pre>
    </main>
  `;
}
