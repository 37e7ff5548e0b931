/**
 * Encodes the service Meta in which a registrator describes the Traefik routers behind a container's routes. A balancer
 * compares them with the routers of other containers, because Traefik chooses among all routers for a host by priority.
 *
 * Each router is encoded as `NAME|PRIORITY|SCHEME|ACCURACY|PROTECTIONS|MATCHES;`, for example
 * `admin|42|http+|exact|3f2a9c01de|a.test/admin,!b.test;`.
 *
 * - SCHEME is `http` or `https`, followed by `+` if `mayUseBothSchemes` is set.
 * - ACCURACY is `exact` if `isFullyTranslated` is set, and `wider` otherwise.
 * - PROTECTIONS and MATCHES are comma-separated lists.
 * - A match is `[!]HOST[=REGEXP][PATH]`. `!` means that `isClaimed` is false, and REGEXP is in base64url.
 *
 * Registrators and balancers of different versions exchange this text, so its format must not change.
 */

/** One alternative of a router's rule, reduced to a host and a path. A rule with `||` has several. */
export interface RouterMatch {
	/**
	 * A host such as `a.test`, or a wildcard such as `*.test`. For other rules, it is `~` followed by a substring that
	 * the host must contain, in which a dot matches any character. `~` alone matches every host.
	 */
	readonly host: string;
	/** For a `~` host: the Go regular expression that it was derived from. */
	readonly regexp?: string;
	/** The path prefix, in its original case. It is empty for the root. */
	readonly path: string;
	/** Whether the container claims this host and path, that is, whether a route was created for this match. */
	readonly isClaimed: boolean;
	/** Set if the match comes from Traefik's `Path` rather than `PathPrefix`, so that longer paths do not match. */
	readonly isExactPath?: true;
}

/** A Traefik router, reduced to what is needed to compare it with others. */
export interface Router {
	readonly name: string;
	readonly priority: number;
	/** The scheme of its routes. */
	readonly scheme: "http" | "https";
	/** Whether Traefik may have used the router for both HTTP and HTTPS, rather than only for `scheme`. */
	readonly mayUseBothSchemes: boolean;
	/**
	 * Whether we serve the whole router, and `matches`, read as path prefixes, select the same requests as its rule. If
	 * this is false, `matches` may select more requests than the rule did.
	 */
	readonly isFullyTranslated: boolean;
	/** A hash of each setting that may reject a request, such as a login or an allow list. */
	readonly protections: readonly string[];
	readonly matches: readonly RouterMatch[];
}

/**
 * The Meta key that marks a container without the label `traefik.enable`. Traefik may have ignored such a container.
 */
export const notEnabledMetaKey = "translated_not_enabled";

/**
 * Returns the Meta key that lists a route's option sets in the order in which Traefik ran the corresponding
 * middlewares.
 */
export const orderMetaKey = (route: string) => `translated_order_${route}`;

/**
 * Placeholders in that list. They show where the forward auth and the path rewrite from the route's labels run,
 * relative to the option sets.
 */
export const orderMarks = { login: "@login", path: "@path" } as const;

/**
 * Returns the Meta key for one chunk of the encoded routers. The text is split across numbered keys, because a Meta
 * value is limited to 512 bytes.
 */
const chunkKey = (at: number) => `translated_routers_${at + 1}`;

/**
 * The Meta key that lists the matches with `isExactPath`, each as `ROUTER_INDEX.MATCH_INDEX,`. For example, `0.1,` is
 * the second match of the first router. This is a separate key, because older balancers reject any addition to the
 * format of the routers.
 */
const exactPathsMetaKey = "translated_whole_paths";

/** Returns whether an instance's routes were translated from Traefik routers. */
export const isTranslated = (meta: Readonly<Record<string, string>>) => chunkKey(0) in meta;

/**
 * Returns the warning for a router whose labels do not say whether it used TLS, because that depended on Traefik's
 * entry point. A balancer that knows the entry point recognizes the warning by its text, and drops it.
 */
export function plainHttpWarning(router: string): string {
	return `Traefik router ${router} serves plain HTTP; if Traefik's entry point turned on TLS, add its label tls=true, and otherwise entrypoints=web`;
}

/**
 * Returns the warning for a router that was on both the HTTP and the HTTPS entry point. A balancer that knows the entry
 * points recognizes the warning by its text, drops it, and handles plain HTTP as Traefik did.
 */
export function redirectedHttpWarning(router: string): string {
	return `Traefik router ${router}: plain HTTP is redirected to HTTPS; if Traefik served it, run "disco routes import traefik", and otherwise remove the entry point of HTTP`;
}

/** Encodes routers as Meta entries. Their names, hosts and paths must be plain ASCII. */
export function encodeRoutersMeta(routers: readonly Router[]): readonly (readonly [key: string, value: string])[] {
	const encodedRouters = routers.map(
		({ name, priority, scheme, mayUseBothSchemes, isFullyTranslated, protections, matches }) => {
			const schemes = `${scheme}${mayUseBothSchemes ? "+" : ""}`;
			const accuracy = isFullyTranslated ? "exact" : "wider";
			return `${[name, priority, schemes, accuracy, protections.join(), matches.map(encodeMatch).join()].join("|")};`;
		},
	);
	const chunks = encodedRouters.join("").match(/.{1,512}/g) ?? [];
	const meta = chunks.map((chunk, at) => [chunkKey(at), chunk] as const);

	const exactPaths = routers.flatMap(({ matches }, routerIndex) =>
		matches.flatMap(({ isExactPath }, matchIndex) => (isExactPath ? `${routerIndex}.${matchIndex},` : [])),
	);
	if (exactPaths.length === 0) return meta;

	// This list must fit into one Meta value. A balancer reads a match whose entry was cut off as a path prefix, and
	// sends longer paths to its route. That is safe, because the route also has `ROUTE_EXACT`, which rejects those
	// requests.
	return [...meta, [exactPathsMetaKey, exactPaths.join("").slice(0, 512)]];
}

function encodeMatch({ host, regexp, path, isClaimed }: RouterMatch): string {
	const encodedRegexp = regexp === undefined ? "" : `=${Buffer.from(regexp).toString("base64url")}`;
	return `${isClaimed ? "" : "!"}${host}${encodedRegexp}${path}`;
}

/** Captures the fields of an encoded router. The `+` after the scheme is a separate group. */
const routerPattern = /^([\w.-]*)\|(-?[\d.e+]+)\|(https?)(\+?)\|(exact|wider)\|([\w,]*)\|([\w.~@:+=/*!,-]+)$/;
/** Captures the parts of an encoded match: the `!`, the host, the regular expression and the path. */
const matchPattern = /^(!?)((?:~|\*\.)?[\w.-]*)(?:=([\w-]+))?(\/[\w.~@:+=/-]*)?$/;

/** Parses the routers in an instance's Meta. Returns undefined if the text is corrupt. */
export function parseRoutersMeta(meta: Readonly<Record<string, string>>): readonly Router[] | undefined {
	let text = "";
	for (let at = 0; chunkKey(at) in meta; at++) text += meta[chunkKey(at)];

	// Every router ends with a semicolon, so any text after the last one means that a chunk is missing.
	const encodedRouters = text.split(";");
	if (encodedRouters.pop() !== "") return undefined;

	// Every entry ends with a comma, so the last element is either empty or an entry that was cut off.
	const exactPaths = new Set(meta[exactPathsMetaKey]?.split(",").slice(0, -1));
	const routers = encodedRouters.map((encoded, routerIndex) =>
		parseRouter(encoded, (matchIndex) => exactPaths.has(`${routerIndex}.${matchIndex}`)),
	);
	return routers.every((router) => router !== undefined) ? routers : undefined;
}

function parseRouter(text: string, hasExactPath: (matchIndex: number) => boolean): Router | undefined {
	const [, name, priority, scheme, bothSchemesMark, accuracy, protections = "", encodedMatches = ""] =
		routerPattern.exec(text) ?? [];
	if (name === undefined || Number.isNaN(Number(priority))) return undefined;

	const matches = encodedMatches.split(",").map((encoded, matchIndex) => {
		const [, unclaimedMark, host, encodedRegexp, path = ""] = matchPattern.exec(encoded) ?? [];
		if (host === undefined) return undefined;

		const regexp = encodedRegexp === undefined ? {} : { regexp: Buffer.from(encodedRegexp, "base64url").toString() };
		const exactPath = hasExactPath(matchIndex) && { isExactPath: true as const };
		return { host, ...regexp, ...exactPath, path, isClaimed: unclaimedMark === "" };
	});
	if (!matches.every((match) => match !== undefined)) return undefined;

	return {
		name,
		priority: Number(priority),
		scheme: scheme === "http" ? "http" : "https",
		mayUseBothSchemes: bothSchemesMark === "+",
		isFullyTranslated: accuracy === "exact",
		protections: protections.match(/\w+/g) ?? [],
		matches,
	};
}
