interface Binding {
	readonly host: string;
	readonly frontend: string;
}

/** The TCP ports in the `bind` lines of HAProxy's configuration, each with its frontend and one of its addresses. */
export type BoundPorts = ReadonlyMap<number, Binding>;

export function parseBoundPorts(text: string): BoundPorts {
	const ports = new Map<number, Binding>();
	let frontend = "";

	for (const [, keyword, value = ""] of text.matchAll(/^[ \t]*(bind|frontend|listen)[ \t]+(\S+)/gm)) {
		if (keyword !== "bind") {
			frontend = value;
			continue;
		}
		for (const address of value.split(",")) {
			// Matches `*:80`, `:80`, `10.0.0.1:80` and `[::1]:80`, optionally after `ipv4@` or `ipv6@`, but no Unix sockets.
			const [, host, port] = /^(?:ipv[46]@)?\*?\[?([\w.:-]*)\]?:(\d+)$/.exec(address) ?? [];
			if (port !== undefined) ports.set(Number(port), { host: host || "0.0.0.0", frontend });
		}
	}
	return ports;
}
