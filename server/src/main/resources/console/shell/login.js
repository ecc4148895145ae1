import { useEffect, useState } from "preact/hooks";
import { Button, Card, ErrorBanner, Field, Form } from "../components/index.js";
import { html } from "../lib/html.js";
import { logIn, useSession } from "../lib/session.js";

/** Asks for a bearer token. */
export function Login() {
  const session = useSession();
  const [token, setToken] = useState("");
  const [{ busy, error }, setAttempt] = useState({ error: session.error });
  useEffect(() => {
    document.title = "Log in · Quorate";
    document.querySelector("input").focus();
  }, []);

  async function submit() {
    // Other characters cannot be sent in a header, and the browser would not say why.
    if (!/^[!-~]+$/.test(token.trim())) {
      return setAttempt({ error: new Error("this is not a token; a token starts with `qt_`") });
    }
    setAttempt({ busy: true });
    await logIn(token.trim()).catch((error) => setAttempt({ error }));
  }
  return html`
    <main class="login stack">
      <div class="brand"><img src="favicon.svg" alt="" width="32" height="32" />Quorate</div>
      <${Card}>
        <${Form} class="stack" onSubmit=${submit}>
          <div>
            <h1>Log in</h1>
            <p class="muted">This cluster requires authentication.</p>
          </div>
          <${ErrorBanner} error=${error} />
          <${Field}
            label="Token"
            type="password"
            placeholder="qt_…"
            hint="The token is kept until you log out or close this tab."
            mono
            required
            value=${token}
            onInput=${setToken}
          />
          <${Button} type="submit" variant="primary" busy=${busy}>Log in<//>
        <//>
      <//>
      <p class="muted">An administrator can create a token with this command:</p>
      <pre>quorate token create USER --ttl 8h</pre>
    </main>
  `;
}
