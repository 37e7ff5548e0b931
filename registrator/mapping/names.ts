/**
 * Returns the last path element of an image reference without its tag or digest: `redis` for
 * `localhost:5000/team/redis:7`.
 */
export function nameFromImage(image: string, compat: boolean): string {
	const last = image.slice(image.lastIndexOf("/") + 1);
	const name = last.split(":", 1)[0] ?? "";
	// The original registrator cuts only at the colon, so it registers `redis@sha256` for `redis@sha256:...`.
	return compat ? name : (name.split("@", 1)[0] ?? "");
}

/**
 * Returns the ID `owner:container:port`, with `:udp` appended for UDP. It is unique for each port of each container on
 * this host.
 */
export function serviceId(owner: string, container: string, innerPort: number, protocol: string): string {
	return `${owner}:${container}:${innerPort}${protocol === "udp" ? ":udp" : ""}`;
}

/**
 * Extracts the container name from a service ID. Returns undefined unless the ID belongs to this owner. With `compat`,
 * the name must also be a valid Docker container name. Otherwise any name is accepted, because services can also come
 * from files or systemd units.
 */
export function parseOwnContainerName(owner: string, id: string, compat: boolean): string | undefined {
	if (!id.startsWith(`${owner}:`)) return undefined;

	const name = /^([^:]+):\d+(?::udp|:sctp)?$/.exec(id.slice(owner.length + 1))?.[1];
	if (name === undefined || !compat) return name;

	const isValidDockerName = /^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(name);
	return isValidDockerName ? name : undefined;
}

/**
 * Replaces line breaks, other control characters and invisible characters with hyphens. They are not allowed in the
 * URLs of the registry's API, so a service that contained one could be registered but never removed.
 */
export function replaceUnprintable(text: string): string {
	return text.replace(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, "-");
}
