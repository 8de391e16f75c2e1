/** The protocol and host of an address. The other parts (user, password, path, query) may be secret. */
export function placeOf(url: string): string {
  const place = parseUrl(url);
  return place === undefined ? 'the address' : `${place.protocol}//${place.host}`;
}

/**
 * Removes the secret parts of an address from a text about it, such as an error in which the receiver quotes the path.
 */
export function withoutSecrets(text: string, url: string): string {
  const place = parseUrl(url);
  if (place === undefined) return text;
  const { password, pathname, search, username } = place;
  const secrets = [url, ...pathname.split('/'), ...search.slice(1).split(/[&=]/), username, password]
    .flatMap(part => [part, decoded(part)])
    .filter(part => part.length >= SHORTEST_SECRET)
    .sort((left, right) => right.length - left.length);
  return secrets.reduce((shown, secret) => shown.replaceAll(secret, '…'), text);
}

/** Shorter parts of a path are common words such as `api` and `v2`. */
const SHORTEST_SECRET = 4;

export function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function parseUrl(url: string): URL | undefined {
  return URL.canParse(url) ? new URL(url) : undefined;
}
