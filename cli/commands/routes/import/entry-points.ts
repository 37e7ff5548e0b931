import {
	displayName,
	enableLabel,
	isFalse,
	isTrue,
	middlewareSetName,
	type Options,
	plainEntryPoint,
	type Settings,
	secureEntryPoint,
	splitList,
	tlsSetName,
} from "../../../../registrator/importers/index.ts";
import type { TraefikSetup } from "./setup.ts";
import { groupSettings, isEnabled } from "./tree.ts";

/** A Traefik entry point: a named port that Traefik listens on. */
export interface EntryPoint {
	readonly name: string;
	/**
	 * The balancer port that replaces this entry point, under its conventional Traefik name: `web` for HTTP and
	 * `websecure` for HTTPS. Undefined if neither port does.
	 */
	readonly role: "web" | "websecure" | undefined;
	readonly settings: Settings;
}

/** Matches the entry point settings that the import translates. All others are reported as left out. */
const translatedKeyPattern =
	/^(?:$|address|asdefault|http3|forwardedheaders\.trustedips|http\.(?:middlewares$|tls|redirections))/;

/**
 * Reads the entry points from the static configuration, and derives each one's role from its public port or its name.
 */
export function readEntryPoints({
	settings: staticSettings = new Map(),
	traefik,
}: TraefikSetup): readonly EntryPoint[] {
	return [...groupSettings(staticSettings, "entrypoints")].map(([name, settings]) => {
		const containerPort = /^(?:0\.0\.0\.0|\[::\])?:(\d+)(?:\/tcp)?$/.exec(settings.get("address") ?? "")?.[1];
		// Docker may publish the port under a different number, or only on a private address. Only a binding to all
		// addresses (`0.0.0.0` or `::`) counts as public.
		const published = traefik?.bindings[`${containerPort}/tcp`];
		const port =
			published === undefined
				? containerPort
				: String(published.find(({ hostAddress }) => /^[0.:]*$/.test(hostAddress))?.hostPort);

		if (port === "443" || secureEntryPoint.test(name)) return { name, role: "websecure", settings };
		return { name, role: port === "80" || plainEntryPoint.test(name) ? "web" : undefined, settings };
	});
}

/**
 * Returns the options that the static configuration applies to all routes. Settings that cannot be translated are added
 * to `leftOut`.
 */
export function entryPointOptions(staticSettings: Settings, setup: TraefikSetup, leftOut: string[]): Options {
	const entryPoints = readEntryPoints(setup);
	const supported = entryPoints.filter(({ role }) => role !== undefined);
	const redirectsToHttps = ({ role, settings }: EntryPoint) =>
		role === "web" && isEnabled(settings, "http.redirections");

	const use = supported
		.filter((each) => !redirectsToHttps(each))
		.flatMap(({ settings }) => [
			...splitList(settings.get("http.middlewares")).map(middlewareSetName),
			...splitList(settings.get("http.tls.options")).map(tlsSetName),
		]);
	// The `traefik` option applies two static settings to routers from labels: TLS is on by default (`tls`), and
	// containers must be enabled explicitly (`explicit`).
	const traefik = [
		supported.some(({ role, settings }) => role === "websecure" && isEnabled(settings, "http.tls")) ? "tls" : [],
		isFalse(staticSettings.get("providers.docker.exposedbydefault")) ? "explicit" : [],
	].flat();

	leftOut.push(...entryPoints.flatMap(listUntranslated));
	for (const name of groupSettings(staticSettings, "providers").keys()) {
		if (!/^(?:docker|file|providersthrottleduration)$/.test(name))
			leftOut.push(`provider ${displayName(name)}: only files and the labels of containers are read`);
	}

	// A problem disables all routes, so that nothing is exposed that Traefik kept private.
	const problem =
		entryPoints.flatMap((each) => findEntryPointProblem(each) ?? [])[0] ??
		findConstraintProblem(staticSettings, setup.containers);
	return {
		...(use.length > 0 && { use: [...new Set(use)].join(",") }),
		...(supported.some(redirectsToHttps) && { https_only: "true" }),
		...(traefik.length > 0 && { traefik: traefik.join(",") }),
		...(problem !== undefined && { problem }),
	};
}

function listUntranslated({ name, role, settings }: EntryPoint): readonly string[] {
	const withPrefix = (text: string) => `entry point ${displayName(name)}: ${text}`;
	if (role === undefined)
		return [
			withPrefix(
				"the balancer has one port for HTTP and one for HTTPS, so routers that use this entry point are disabled",
			),
		];

	const texts = [...settings.keys()].flatMap((key) =>
		translatedKeyPattern.test(key) ? [] : `${displayName(key)} is not translated`,
	);
	return texts.map(withPrefix);
}

/**
 * Returns why routes might be more exposed than they were behind this entry point, or undefined if there is no such
 * risk.
 */
function findEntryPointProblem({ name, role, settings }: EntryPoint): string | undefined {
	if (role === undefined)
		return isTrue(settings.get("asdefault"))
			? `the entry point ${displayName(name)} is the default, and may be private`
			: undefined;

	const unknownMiddlewareKey = [...settings.keys()].find(
		(key) => key.includes("middleware") && key !== "http.middlewares",
	);
	return (
		unknownMiddlewareKey &&
		`${displayName(unknownMiddlewareKey)} on the entry point ${displayName(name)} is not known, and may have been intended to protect the entry point's routes`
	);
}

/**
 * Returns a problem if the Docker provider has a constraint, because a constraint makes Traefik ignore some containers,
 * which the balancer would expose. A constraint is harmless if it requires a single label that every container with
 * routers has.
 */
function findConstraintProblem(staticSettings: Settings, containers: TraefikSetup["containers"]): string | undefined {
	const constraints = staticSettings.get("providers.docker.constraints");
	if (!constraints) return undefined;

	const [, key, value] = /^Label\(`([^`]+)`,\s*`([^`]*)`\)$/.exec(constraints) ?? [];
	const routedContainers = containers.filter(
		(each) =>
			!isFalse(enableLabel(each)) && Object.keys(each.labels).some((name) => /^traefik\.http\.routers\./i.test(name)),
	);

	const isHarmless =
		key !== undefined && routedContainers.length > 0 && routedContainers.every(({ labels }) => labels[key] === value);
	if (isHarmless) return undefined;
	return "providers.docker.constraints may keep containers private; label those containers traefik.enable=false, then import without the constraint";
}
