/** Returns the last path element of an image reference without its tag or digest: `redis` for `localhost:5000/team/redis:7`. */
export function nameFromImage(image: string, compat: boolean): string {
	const last = image.slice(image.lastIndexOf("/") + 1);
	const name = last.split(":", 1)[0] ?? "";
	// The original registrator cuts only at the colon, so it registers `redis@sha256` for `redis@sha256:...`.
	return compat ? name : (name.split("@", 1)[0] ?? "");
}

/** Returns the id `owner:container:port`, with `:udp` for UDP. It is unique for each port of each container on this host. */
export function serviceId(owner: string, container: string, innerPort: number, protocol: string): string {
	return `${owner}:${container}:${innerPort}${protocol === "udp" ? ":udp" : ""}`;
}

/**
 * Returns the container's name in an id with this owner; undefined for all other ids. With `compat` the name must be one that
 * Docker allows; other sources allow more.
 */
export function containerOfOwnId(owner: string, id: string, compat: boolean): string | undefined {
	if (!id.startsWith(`${owner}:`)) return undefined;
	const name = /^([^:]+):\d+(?::udp|:sctp)?$/.exec(id.slice(owner.length + 1))?.[1];
	return name === undefined || (compat && !/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(name)) ? undefined : name;
}

/**
 * Replaces characters that URLs of the registry's API cannot contain (line breaks, other control characters and invisible
 * characters) by hyphens. A service with such a character could be registered, but not removed.
 */
export function printable(text: string): string {
	return text.replace(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, "-");
}
