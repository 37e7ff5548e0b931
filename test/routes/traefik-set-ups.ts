/** Generates containers with Traefik labels, and requests for them. */
import { hash } from "node:crypto";
import type { Random } from "../../lib/env/index.ts";

/** Containers whose routers share the hosts of one domain. */
export interface SetUp {
	readonly domain: string;
	/**
	 * The entry point for HTTPS. In the test's Traefik, `websecure` turns on TLS for all routers, and `https` does not.
	 */
	readonly entryPoint: "websecure" | "https";
	/** The labels of each container, except for its port. */
	readonly containers: readonly Readonly<Record<string, string>>[];
}

export interface Request {
	readonly scheme: "http" | "https";
	readonly host: string;
	readonly path: string;
	readonly method: string;
	readonly isInOffice: boolean;
	readonly headers: Readonly<Record<string, string>>;
}

/** The values that middlewares refer to. */
export interface MiddlewareValues {
	readonly office: string;
	readonly loginUrl: string;
}

const prefixes = ["/", "/api", "/api/", "/admin", "/admin/", "/api/admin", "/ap", "/Admin"];
const paths = [
	...["/", "/other", "/api", "/api/", "/api/x", "/apix", "/API/x", "/api/admin", "/api/admin/x", "/api/admin.php"],
	...["/admin", "/admin/", "/admin/x", "/admin.php", "/Admin/x", "/ap/x", "//admin/x", "/%61dmin/x", "/api;x/y"],
	...["/api%2Fx", "/api/../admin/x", "/api//admin", "/admin?x=1", "/./admin", "/api/./admin/x", "/.", "//", "/./api/x"],
];

function tools(random: Random) {
	const pick = <Item>(...items: readonly Item[]) => items[Math.floor(random.next() * items.length)] as Item;
	return { pick, happens: (share: number) => random.next() < share };
}

export function randomSetUp(random: Random, number: number, { office, loginUrl }: MiddlewareValues): SetUp {
	const { pick, happens } = tools(random);
	const domain = `s${number}.example.com`;
	const entryPoint = pick("websecure", "https");

	// Without TLS at the entry point, a redirect to a router without TLS leads nowhere in Traefik.
	const redirects = happens(0.3);
	const mayBeBare = entryPoint === "websecure" || !redirects;
	const usualScheme = pick("plain", "secure", "secure", "any");
	const middlewares = {
		"office.ipallowlist.sourcerange": office,
		"nobody.ipallowlist.sourcerange": "192.0.2.0/24",
		"staff.basicauth.users": `ada:{SHA}${hash("sha1", "secret", "base64")}`,
		"login.forwardauth.address": loginUrl,
		"login.forwardauth.trustforwardheader": "true",
		"login.forwardauth.authresponseheaders": "Remote-User",
		"both.chain.middlewares": "office,staff",
		"frames.headers.framedeny": "true",
		"again.retry.attempts": "2",
		"strip.stripprefix.prefixes": "/api",
		"secure.redirectscheme.scheme": "https",
	};
	const host = () => `Host(\`${pick("a", "a", "a", "b")}.${domain}\`)`;
	const prefix = () => `PathPrefix(\`${pick(...prefixes)}\`)`;
	const usualRule = () =>
		pick(
			host(),
			host(),
			`${host()} && ${prefix()}`,
			`${host()} && ${prefix()}`,
			`${host()}&&${prefix()}`,
			`${host()} && Path(\`${pick(...prefixes)}\`)`,
			`Host(\`a.${domain}\`) || Host(\`b.${domain}\`) || Host(\`www.${domain}\`)`,
			`(${host()} || Host(\`www.${domain}\`)) && (${prefix()} || ${prefix()})`,
		);
	const unusualRule = () =>
		pick(
			`Host(\`*.${domain}\`)`,
			`Host(\`*.${domain}\`) && ${prefix()}`,
			`HostRegexp(\`^${pick(".+", "(b|c)")}\\.${domain.replaceAll(".", "\\.")}$\`)${pick("", ` && ${prefix()}`)}`,
			`${host()} && Method(\`POST\`)`,
			`${host()} && !${prefix()}`,
			`${host()} && ClientIP(\`${office}\`)`,
			`${host()} && (Path(\`${pick(...prefixes)}\`) || ${prefix()})`,
			`HostRegexp(\`{name:[a-z0-9-]+}.${domain}\`)`,
			`Host(\`a.${domain}\`, \`b.${domain}\`)`,
			`${host()} && PathRegexp(\`${pick("^/admin", "[.]php$", "^/api/(x|admin)")}\`)`,
		);

	const scheme = (): Record<string, string> => {
		const kind = happens(0.8) ? usualScheme : "any";
		if (kind === "plain") return { entrypoints: "web" };
		const secure = pick<Record<string, string>>({ tls: "true" }, { tls: "true", entrypoints: entryPoint });
		if (kind === "secure") return secure;
		const byEntryPoint = [{ entrypoints: "websecure" }, { entrypoints: "web,websecure" }];
		return pick<Record<string, string>>(
			secure,
			{ entrypoints: "web" },
			...(mayBeBare ? [{}] : []),
			...(entryPoint === "websecure" ? byEntryPoint : []),
		);
	};

	const router = (): Record<string, string> => {
		const where = scheme();
		const protection = pick("office", "nobody", "staff", "login", "both", "office,login", "elsewhere@file");
		const usual = [...(happens(0.4) ? [protection] : []), ...(happens(0.2) ? [pick("frames", "again", "strip")] : [])];
		const used = [
			...(happens(0.1) ? ["strip", "login"] : usual),
			...(redirects && where["entrypoints"] === "web" && happens(0.5) ? ["secure"] : []),
		];
		return {
			rule: happens(0.85) ? usualRule() : unusualRule(),
			...where,
			...(used.length > 0 && { middlewares: used.join(",") }),
			...(happens(0.25) && { priority: pick("1", "10", "40", "100", "-1", "0") }),
		};
	};

	const containers = Array.from({ length: pick(1, 1, 2, 2, 3) }, (_, container) => {
		const routers = Array.from({ length: pick(1, 1, 2, 3) }, (_, at) =>
			Object.entries(router()).map(([key, value]) => [`routers.r${number}-${container}-${at}.${key}`, value] as const),
		);
		const defined = Object.entries(middlewares).map(([key, value]) => [`middlewares.${key}`, value] as const);
		return Object.fromEntries([...routers.flat(), ...defined].map(([key, value]) => [`traefik.http.${key}`, value]));
	});

	return { domain, entryPoint, containers };
}

/**
 * Moves a container's middlewares into the `http` section of a file. If `target` gives its service's URL or provider,
 * moves its routers too. Returns the remaining labels.
 */
export function moveToFile(
	labels: SetUp["containers"][number],
	http: object,
	service: string,
	target: string | undefined,
) {
	const set = (path: readonly string[], value: unknown) => {
		let parent = http as Record<string, unknown>;
		for (const key of path.slice(0, -1)) {
			parent[key] ??= {};
			parent = parent[key] as Record<string, unknown>;
		}
		parent[path.at(-1) ?? ""] = value;
	};

	const left: Record<string, string> = {};
	for (const [label, value] of Object.entries(labels)) {
		const path = label.split(".").slice(2);
		if (path[0] === "routers" && target === undefined) {
			left[label] = path[2] === "middlewares" ? value.replaceAll(/(\w+)(?:@file)?/g, "$1@file") : value;
			continue;
		}
		const isList = /(?:middlewares|entrypoints|sourcerange|users|headers|prefixes)$/.test(label);
		set(path, isList ? value.split(",") : path[2] === "tls" ? {} : value);
		if (path[2] === "rule") set([...path.slice(0, 2), "service"], target?.startsWith("@") ? service + target : service);
	}

	if (target?.startsWith("http")) set(["services", service], { loadBalancer: { servers: [{ url: target }] } });
	return left;
}

export function randomRequest(random: Random, { domain }: SetUp): Request {
	const { pick, happens } = tools(random);
	return {
		scheme: pick("http", "https"),
		host: `${pick("a", "a", "a", "a", "b", "b", "www", "c")}.${domain}`,
		path: pick(...paths),
		method: happens(0.2) ? "POST" : "GET",
		isInOffice: happens(0.3),
		headers: {
			...(happens(0.25) && { authorization: `Basic ${btoa("ada:secret")}` }),
			...(happens(0.25) && { cookie: "session=ada" }),
		},
	};
}
