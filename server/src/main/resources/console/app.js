// The entry point of the console: navigation, and loading the page that the URL selects.

import { render } from "preact";
import { useEffect, useErrorBoundary, useRef } from "preact/hooks";
import { Card, Empty, ErrorBanner, Icon, Loading, PageHeader } from "./components/index.js";
import { startPolling, useCluster } from "./lib/cluster.js";
import { useRequest } from "./lib/hooks.js";
import { html } from "./lib/html.js";
import { useRoute } from "./lib/router.js";
import { identify, loginRequested, useSession } from "./lib/session.js";
import { useStore } from "./lib/store.js";
import { ConnectionBanner } from "./shell/connection.js";
import { Login, LoginDialog } from "./shell/login.js";
import { TopBar } from "./shell/top-bar.js";

/** The default export of each module is a component that receives the URL's `params`. */
const PAGES = [
  { path: "/", title: "Overview", icon: "overview", module: "./pages/overview.js" },
  { path: "/failovers", title: "Failovers", icon: "failover", module: "./pages/failovers.js" },
  { path: "/load", title: "Load", icon: "load", module: "./pages/load.js" },
  { path: "/keys", title: "Keys", icon: "key", module: "./pages/keys.js" },
  {
    path: "/collections",
    title: "Collections",
    icon: "collection",
    module: "./pages/collections.js",
  },
  { path: "/usage", title: "Usage", icon: "server", module: "./pages/usage.js" },
  { path: "/actions", title: "Actions", icon: "action", module: "./pages/actions.js" },
];

function App() {
  const { phase, identity } = useSession();
  const requested = useStore(loginRequested);
  if (phase === "loading") return html`<main><${Loading} /></main>`;
  if (phase === "login" && !identity) return html`<${Login} />`;
  // When a session ends, the page is only hidden, so that an unsaved edit survives the next login.
  return html`
    <div hidden=${phase === "login"}><${Shell} /></div>
    ${(phase === "login" || requested) && html`<${LoginDialog} key=${phase} />`}
  `;
}

function Shell() {
  const { path, params } = useRoute();
  const page = PAGES.find((candidate) => candidate.path === path);
  const main = useRef();
  const shownPath = useRef(path);
  useEffect(startPolling, []);
  useEffect(() => {
    document.title = `${page?.title ?? "Page not found"} · Quorate`;
    if (shownPath.current === path) return;
    // Keyboard and screen reader users continue at the start of the new page.
    shownPath.current = path;
    main.current.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);

  function skip(event) {
    event.preventDefault();
    main.current.focus();
  }
  const link = (target) => html`
    <li>
      <a href="#${target.path}" aria-current=${target === page ? "page" : undefined}>
        <${Icon} name=${target.icon} />${target.title}
      </a>
    </li>
  `;
  return html`
    <div class="shell">
      <a class="button skip-link" href="#main" onClick=${skip}>Skip to content</a>
      <${TopBar} />
      <nav class="nav" aria-label="Pages">
        <ul>
          ${PAGES.map(link)}
        </ul>
      </nav>
      <main id="main" class="main stack" ref=${main} tabindex="-1">
        <${ConnectionBanner} />
        ${page ? html`<${Page} key=${path} page=${page} params=${params} />` : html`<${NotFound} />`}
      </main>
    </div>
  `;
}

function Page({ page, params }) {
  const { data, error } = useRequest(() => import(page.module), []);
  const [crash, recover] = useErrorBoundary((cause) => console.error(cause));
  useEffect(() => void (crash && recover()), [params]);
  if (error || crash) return html`<${PageError} title=${page.title} crash=${crash} />`;
  return data ? html`<${data.default} params=${params} />` : html`<${Loading} />`;
}

function PageError({ title, crash }) {
  // Browsers never repeat a failed import, so only a reload can retry it. While the node is down, a
  // reload would lose the last known state and the links to the other nodes.
  const down = useCluster().error?.code === "NETWORK";
  return html`
    <${PageHeader} title=${title} />
    <${ErrorBanner}
      title="Cannot show this page"
      error=${crash ?? { message: "the page could not be loaded from the node" }}
      onRetry=${down ? undefined : () => location.reload()}
    />
  `;
}

function NotFound() {
  return html`
    <${PageHeader} title="Page not found" />
    <${Card}>
      <${Empty} icon="search" title="The console has no page at this address">
        <a href="#/">Go to the overview</a>
      <//>
    <//>
  `;
}

render(html`<${App} />`, document.getElementById("app"));
identify();
