// @ts-check
// Revoking a login's tokens at its issuer (RFC 7009), as `starling logout` does.

// revocationTimeout bounds each wait of a logout, in milliseconds. The user is waiting.
export const revocationTimeout = 10e3;

/**
 * revoke reports whether the issuer has ended the login. The refresh token decides: many can't revoke an access token.
 * @param {{client_id: string, revocation_endpoint?: string}} offer
 * @param {{access: string, refresh?: string}} tokens
 */
export async function revoke({ client_id, revocation_endpoint: endpoint }, { access, refresh }) {
  if (!endpoint) return false;
  const late = new AbortController();
  const { signal } = late;
  setTimeout(() => late.abort(), revocationTimeout);
  /** @type {(token_type_hint: string, token: string) => Promise<boolean>} */
  const post = (token_type_hint, token) =>
    fetch(endpoint, { method: "POST", body: new URLSearchParams({ client_id, token, token_type_hint }), signal })
    .then((answer) => answer.ok, () => false);
  if (!refresh) return post("access_token", access);
  const isRevoked = await post("refresh_token", refresh);
  await post("access_token", access);
  return isRevoked;
}
