/** Parses one page of an S3 `ListObjectsV2` response. */

export interface ListedObject {
  readonly key: string;
  /** Size and ETag, which change when the object is replaced. */
  readonly version: string;
}

export interface ListingPage {
  readonly objects: readonly ListedObject[];
  readonly isLast: boolean;
  /** The continuation token for the next page. Not every store returns one. */
  readonly token: string | undefined;
}

const entities: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};

export function parseListing(xml: string): ListingPage {
  // Not every store honors the request to URL-encode keys.
  const isEncoded = elementText(xml, 'EncodingType') === 'url';
  const objects = [...xml.matchAll(/<Contents>(.*?)<\/Contents>/gs)].map(([, text]) => {
    const key = elementText(text!, 'Key') ?? '';
    return {
      key: isEncoded ? decodeURIComponent(key.replaceAll('+', ' ')) : key,
      version: `${elementText(text!, 'Size')} ${elementText(text!, 'ETag')}`,
    };
  });
  const isLast = elementText(xml, 'IsTruncated') !== 'true';
  return { objects, isLast, token: elementText(xml, 'NextContinuationToken') };
}

/** Returns the text of the first XML element with this name. */
export function elementText(xml: string, name: string): string | undefined {
  const text = new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1];
  return text?.replaceAll(/&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi, (whole, hex, decimal, word) => {
    if (word !== undefined) return entities[word as string] ?? whole;
    return String.fromCodePoint(hex ? parseInt(hex as string, 16) : Number(decimal));
  });
}
