// Logging in at the site's issuer: authorization code with PKCE (RFC 7636). Tokens stay in memory;
// only what the way back needs is kept meanwhile, in this tab.

import { get, nodeURL, use } from "./api.js";
import { act, el, show } from "./dom.js";
import { revocationTimeout, revoke } from "./revoke.js";

const encoded = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const random = () => encoded(crypto.getRandomValues(new Uint8Array(32)));
const back = () => `${nodeURL}/`;
const host = (issuer) => new URL(issuer).host;

// What a tab keeps: "login" while its user is at the issuer, and "issuer" once she was let in, so
// that a page that is loaded again asks there without a word. "unrevoked" is a warning that outlasts a logout.
const keep = (name, value) =>
  (value === undefined ? sessionStorage.removeItem(name) : sessionStorage.setItem(name, JSON.stringify(value)));
const kept = (name) => JSON.parse(sessionStorage.getItem(name) ?? "null");

// The scopes where the site names none, as in `starling login`. INDIGO IAM tells groups only for profile, and gives
// a refresh token only for offline_access. The last ones are dropped while the issuer refuses them.
const usualScopes = ["openid", "profile", "offline_access"];

// Keycloak gives a refresh token without offline_access. With that scope it keeps no session for the browser, so a
// page that is loaded again would ask for the password.
const isKeycloak = (offer) => offer.authorization_endpoint?.endsWith("/protocol/openid-connect/auth");
const scopesAt = (offer) =>
  (offer.scopes ?? usualScopes).filter((scope) => scope !== "offline_access" || !isKeycloak(offer));

// begin leads to the issuer's own page; silently, if it is only to say that it still knows its user.
async function begin(offer, resource, silently, scopes = scopesAt(offer)) {
  if (!offer.authorization_endpoint)
    throw new Error(
      `${host(offer.issuer)} is unreachable at the moment, or has no login page.`);
  if (!crypto.subtle) throw new Error("Logging in from a browser needs an https address.");
  const verifier = random(),
    state = random(),
    nonce = random(),
    to = new URL(offer.authorization_endpoint);
  keep("login", { verifier, state, offer, resource, silently, scopes, hash: location.hash });
  const challenge = encoded(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier)));
  for (const [key, value] of Object.entries({
      response_type: "code",
      client_id: offer.client_id,
      redirect_uri: back(),
      scope: scopes.join(" "),
      state,
      nonce, // some issuers require it. The page uses no ID token in which to check it: PKCE binds the code
      code_challenge: challenge,
      code_challenge_method: "S256",
      resource,
      audience: resource,
      // OpenID Connect Core, section 11: without consent, an issuer may ignore offline_access.
      ...(scopes.includes("offline_access") && { prompt: "consent" }),
      ...(silently && { prompt: "none" }),
    }))
    to.searchParams.set(key, value);
  location.assign(to);
  return new Promise(() => {}); // the page ends here
}

let ended, renewal; // what ends the login, and the next refresh
let endsAt = Infinity; // when a token ends that can't be refreshed
let trouble; // why the last refresh has failed
let tokens, isLeaving; // the newest tokens, and whether they are being revoked

async function grant(login, form) {
  const post = () => fetch(login.offer.token_endpoint, {
    method: "POST",
    body: new URLSearchParams({
      client_id: login.offer.client_id,
      resource: login.resource,
      audience: login
        .resource,
      ...form
    })
  });
  const answer = await post().catch(() => new Promise((later) => setTimeout(later, 500)).then(post)).catch(() => {
    throw new Error(`${
      host(login.offer
          .issuer)} is not responding. It is unreachable, or must be configured to allow requests from ${
      location.origin} (CORS).`);
  });
  const said = await answer.json().catch(() => ({}));
  if (!answer.ok || !said.access_token) {
    const wrong = new Error(`${host(login.offer.issuer)} did not issue a token: ${
      said.error_description ?? said.error ?? `it returned ${answer.status}`}`);
    // INDIGO IAM says invalid_token to a refresh token that has expired.
    wrong.final = ["invalid_grant", "invalid_token"].includes(said.error);
    wrong.unsigned = /needs to sign AUP/.test(said.error_description);
    throw wrong;
  }
  const refresh = said.refresh_token ?? form.refresh_token; // which is good again where there is no other
  tokens = { access: said.access_token, refresh };
  if (isLeaving) return;
  const again = refresh && (() => once(login, refresh));
  use(said.access_token, again);
  keep("issuer", login.offer.issuer);
  keep("unrevoked");
  ended = () => leave(login.offer);
  endsAt = !again && said.expires_in ? Date.now() + 1000 * said.expires_in : Infinity;
  trouble = undefined;
  clearTimeout(renewal);
  if (again && said.expires_in)
    renewal =
    setTimeout(again, 1000 * Math.min(86400, Math.max(1, 0.8 * said.expires_in))); // timers know no months
}

// troubleOf doesn't repeat the issuer's words, which may have the token in them.
function troubleOf(wrong, issuer) {
  if (wrong.unsigned) return `Sign the usage policy at ${issuer} to continue.`;
  return wrong.final ? "Your login has expired. Log in again to continue." :
    `${issuer} can't renew your login at present.`;
}

// once refreshes a token, for all that ask at the same time; false: there is no other any more.
let refreshing;
const once = (login, refresh) =>
  (refreshing ??= grant(login, { grant_type: "refresh_token", refresh_token: refresh })
    .then(() => true,
      (wrong) => {
        trouble = troubleOf(wrong, host(login.offer.issuer));
        if (wrong.final) {
          use("");
          dispatchEvent(new Event("hashchange")); // what is shown asks for a new login
        } else {
          clearTimeout(renewal);
          renewal = setTimeout(() => once(login, refresh), 10000);
        }
        return false;
      })
    .finally(() => {
      refreshing = undefined;
    }));

// returned ends a login whose user has come back from the issuer.
export async function returned() {
  const said = new URLSearchParams(location.search),
    login = kept("login");
  if (!said.has("state")) return;
  keep("login");
  history.replaceState(null, "", back() + (login?.hash ?? ""));
  if (said.get("state") !== login?.state) throw new Error("This login was not started in this tab. Log in again.");
  if (said.has("iss") && said.get("iss") !== login.offer.issuer)
    throw new Error("The response came from a different issuer (RFC 9207). Log in again.");
  if (said.has("code"))
    return grant(login, {
      grant_type: "authorization_code",
      code: said.get("code"),
      redirect_uri: back(),
      code_verifier: login.verifier
    });
  if (said.get("error") === "invalid_scope" && !login.offer.scopes && login.scopes?.length > 1)
    return begin(login.offer, login.resource, login.silently, login.scopes.slice(0, -1));
  keep("issuer");
  if (["login_required", "interaction_required", "consent_required", "account_selection_required"].includes(
      said.get("error")))
    return; // a silent try that came to nothing
  if (said.get("error") === "access_denied")
    throw new Error("You declined the login. Log in again if that was a mistake.");
  throw new Error(`${host(login.offer.issuer)} refused the login: ${
    said.get("error_description") ?? said.get("error") ?? "no reason given"}`);
}

// leave revokes the tokens, and ends the browser's session at the issuer. Without an ID token, the issuer asks its
// user first.
async function leave(offer) {
  isLeaving = true;
  clearTimeout(renewal);
  document.getElementById("who").replaceChildren("Logging out…");
  keep("unrevoked", `You are logged out here, but ${host(offer.issuer)} did not revoke your login. ` +
    "To end it, revoke it in your account there.");
  // A refresh that is under way may replace the refresh token.
  await Promise.race([refreshing, new Promise((later) => setTimeout(later, revocationTimeout))]);
  if (await revoke(offer, tokens)) keep("unrevoked");
  isLeaving = false;
  if (!offer.end_session_endpoint) return location.reload();
  const to = new URL(offer.end_session_endpoint);
  to.searchParams.set("client_id", offer.client_id);
  to.searchParams.set("post_logout_redirect_uri", back());
  location.assign(to);
}

// logout is the button that ends a login, where there is one.
export const logout = () => (ended ? [el("button", {
      type: "button",
      class: "link",
      click: () => {
        use("");
        keep("issuer");
        ended();
      },
    },
    "Log out")]
  : []);

// login offers the ways in, and says why the last one didn't do; then is called with a token that
// was typed.
export async function login(then, wrong) {
  const site = await get("/.well-known/oauth-protected-resource").catch(() => ({}));
  if (isLeaving) return;
  const offers = site.starling_login ?? [],
    again = offers.find((offer) => offer.issuer === kept("issuer"));
  document.getElementById("who").replaceChildren();
  if (again && (!ended || Date.now() >= endsAt)) { // a token that is refused before its end would be refused again
    keep("issuer");
    await begin(again, site.resource, true).catch(() => {});
  }
  const typed = el("input", { type: "password", name: "token", autocomplete: "off", required: true });
  show(el("section", { class: "card narrow" },
    el("h1", {}, `Welcome${site.resource_name ? ` to ${site.resource_name}` : ""}`),
    el("p", {}, "Run your programs where the data are, at any site of the federation."),
    kept("unrevoked") && el("p", { class: "warns", role: "alert" }, kept("unrevoked")),
    ended &&
    el("p", { class: "bad", role: "alert" }, trouble ?? `The server rejected this login: ${wrong.message}`),
    offers.map((offer) => act(
      `Log in at ${host(offer.issuer)}`, () => begin(offer, site.resource), { class: "first wide" })),
    el("details", { open: offers.length === 0 }, el("summary", {}, "Use a token"),
      el("form", {
          submit: (event) => {
            event.preventDefault();
            use(typed.value.trim());
            ended = () => {
              keep("unrevoked",
                "You are logged out here. The token that you typed stays valid until it expires.");
              location.reload();
            };
            then();
          },
        },
        el("label", {}, "Access token", typed), el("button", {}, "Log in with token")))));
}
