/**
 * The service Meta in which a registrator describes the Traefik routers behind a container's routes. A balancer
 * compares them with the routers of other containers, because Traefik chooses among all routers for a host by priority.
 */

/** The requests that one part of a rule matches. */
export interface RouterMatch {
	/** A host, a wildcard, or `~` followed by a substring of the host in which a dot matches any character. */
	readonly host: string;
	/** For a `~` host: the Go regular expression that it was derived from. */
	readonly regexp?: string;
	/** The path prefix, in its original case. It is empty for the root. */
	readonly path: string;
	/** Whether the container has a route for this host and path. */
	readonly isClaimed: boolean;
	/** Set if only this exact path matches. */
	readonly isWhole?: true;
}

export interface Router {
	readonly name: string;
	readonly priority: number;
	/** The scheme of its routes. */
	readonly scheme: "http" | "https";
	/** Whether Traefik may have used it for the other scheme, too. */
	readonly isOnBoth: boolean;
	/** Whether the router is served and its matches are exactly equivalent to its rule. */
	readonly isExact: boolean;
	/** A checksum for each setting that may reject a request. */
	readonly protections: readonly string[];
	readonly matches: readonly RouterMatch[];
}

/** Marks a container without `traefik.enable`, which Traefik may have ignored. */
export const notEnabledMeta = "translated_not_enabled";

/**
 * Returns the Meta key that lists a route's option sets in Traefik's order. `orderMarks` show where the login and the
 * path rewrite from the route's own labels belong in that order.
 */
export const orderMeta = (route: string) => `translated_order_${route}`;
export const orderMarks = { login: "@login", path: "@path" } as const;

/** The text is split across numbered keys, because a Meta value is limited to 512 bytes. */
const chunkKey = (at: number) => `translated_routers_${at + 1}`;

/**
 * Lists the `isWhole` matches as `ROUTER.MATCH,`. This is a separate key, because older balancers reject any addition
 * to the routers' text.
 */
const wholePathsMeta = "translated_whole_paths";

export const isTranslated = (meta: Readonly<Record<string, string>>) => chunkKey(0) in meta;

/**
 * Returns the warning for a router whose scheme was determined only by Traefik's entry point. A balancer that knows the
 * entry point drops the warning.
 */
export function plainHttpWarning(router: string): string {
	return `Traefik router ${router} serves plain HTTP; if Traefik's entry point turned on TLS, add its label tls=true, and otherwise entrypoints=web`;
}

/**
 * Returns the warning for a router that uses both entry points. A balancer that knows the entry points drops the
 * warning and does what Traefik did.
 */
export function redirectedHttpWarning(router: string): string {
	return `Traefik router ${router}: plain HTTP is redirected to HTTPS; if Traefik served it, run "disco routes import traefik", and otherwise remove the entry point of HTTP`;
}

/** Encodes routers as Meta entries. Their names, hosts and paths must be plain ASCII. */
export function routersMeta(routers: readonly Router[]): readonly (readonly [key: string, value: string])[] {
	const lines = routers.map(({ name, priority, scheme, isOnBoth, isExact, protections, matches }) => {
		const places = matches.map(({ host, regexp, path, isClaimed }) => {
			const encoded = regexp === undefined ? "" : `=${Buffer.from(regexp).toString("base64url")}`;
			return `${isClaimed ? "" : "!"}${host}${encoded}${path}`;
		});
		const schemes = `${scheme}${isOnBoth ? "+" : ""}`;
		return `${[name, priority, schemes, isExact ? "exact" : "wider", protections.join(), places.join()].join("|")};`;
	});
	const meta = (lines.join("").match(/.{1,512}/g) ?? []).map((part, at) => [chunkKey(at), part] as const);

	// A match that is cut off by the size limit is treated as a prefix match, which does not serve any additional
	// requests.
	const whole = routers.flatMap(({ matches }, number) =>
		matches.flatMap(({ isWhole }, at) => (isWhole ? `${number}.${at},` : [])),
	);
	return whole.length === 0 ? meta : [...meta, [wholePathsMeta, whole.join("").slice(0, 512)]];
}

const routerLine = /^([\w.-]*)\|(-?[\d.e+]+)\|(https?)(\+?)\|(exact|wider)\|([\w,]*)\|([\w.~@:+=/*!,-]+)$/;

/** Parses the routers in an instance's Meta. Returns undefined if the text is corrupt. */
export function parseRoutersMeta(meta: Readonly<Record<string, string>>): readonly Router[] | undefined {
	let text = "";
	for (let at = 0; chunkKey(at) in meta; at++) text += meta[chunkKey(at)];
	const lines = text.split(";");
	if (lines.pop() !== "") return undefined;

	const whole = new Set(meta[wholePathsMeta]?.split(",").slice(0, -1));
	const routers = lines.map((each, number) => parseRouter(each, (at) => whole.has(`${number}.${at}`)));
	return routers.every((router) => router !== undefined) ? routers : undefined;
}

function parseRouter(text: string, isWhole: (match: number) => boolean): Router | undefined {
	const [, name, priority, scheme, both, exact, protections = "", places = ""] = routerLine.exec(text) ?? [];
	if (name === undefined || Number.isNaN(Number(priority))) return undefined;

	const matches = places.split(",").map((place, at) => {
		const [, mark, host, encoded, path = ""] =
			/^(!?)((?:~|\*\.)?[\w.-]*)(?:=([\w-]+))?(\/[\w.~@:+=/-]*)?$/.exec(place) ?? [];
		const regexp = encoded === undefined ? {} : { regexp: Buffer.from(encoded, "base64url").toString() };
		const whole = isWhole(at) && { isWhole: true as const };
		return host === undefined ? undefined : { host, ...regexp, ...whole, path, isClaimed: mark === "" };
	});
	if (!matches.every((match) => match !== undefined)) return undefined;

	return {
		name,
		priority: Number(priority),
		scheme: scheme === "http" ? "http" : "https",
		isOnBoth: both === "+",
		isExact: exact === "exact",
		protections: protections.match(/\w+/g) ?? [],
		matches,
	};
}
