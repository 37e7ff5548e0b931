/**
 * Handles routers that are defined in Traefik's files but point at containers. Only the registrator knows the
 * containers' addresses, so these routers are converted to labels, which it receives in `DISCO_TRAEFIK_ROUTERS`.
 */
import { middlewareSetName, type Settings, splitList } from "../../../../registrator/importers/index.ts";
import type { ContainerTarget } from "./container-targets.ts";
import type { Middleware } from "./middlewares.ts";

export interface ContainerRouter {
	readonly name: string;
	/** The router's settings, including the middlewares of its service. */
	readonly settings: Settings;
	readonly target: ContainerTarget;
}

/**
 * Matches the settings of middlewares that are passed to the registrator as labels, because their translation depends
 * on the router's rule and they hold no secrets. All other middlewares become option sets.
 */
const ruleDependentKeyPattern = /^(?:redirectscheme|redirectregex|addprefix)\./;

/**
 * Returns the value of `DISCO_TRAEFIK_ROUTERS`: a JSON object that maps each container's name to its additional labels.
 * Returns an empty string if no router points at a container.
 */
export function routersVariable(
	routers: readonly ContainerRouter[],
	definedMiddlewares: ReadonlyMap<string, Middleware>,
): string {
	const byContainer = new Map<string, Map<string, string>>();
	for (const [at, router] of routers.entries()) {
		const sanitize = (name: string) => name.toLowerCase().replaceAll(/[^\w-]/g, "-");
		const hasNameClash = routers.some((other) => other !== router && sanitize(other.name) === sanitize(router.name));
		const labels = buildLabels(`${sanitize(router.name)}${hasNameClash ? `-${at}` : ""}`, router, definedMiddlewares);
		for (const { name } of router.target.containers)
			byContainer.set(name, new Map([...(byContainer.get(name) ?? []), ...labels]));
	}

	if (byContainer.size === 0) return "";

	const text = JSON.stringify(
		Object.fromEntries([...byContainer].map(([name, all]) => [name, Object.fromEntries(all)])),
	);
	// Escape `$` and `#`, because in an env file Compose would treat them as the start of a variable and of a comment.
	return text.replaceAll("$", "\\u0024").replaceAll("#", "\\u0023");
}

/**
 * Returns the Traefik labels, without the `traefik.` prefix, that define a router together with its service and its
 * rule-dependent middlewares.
 */
function buildLabels(
	name: string,
	{ settings, target }: ContainerRouter,
	definedMiddlewares: ReadonlyMap<string, Middleware>,
) {
	const labels = new Map<string, string>();
	const add = (section: string, pairs: Settings) => {
		for (const [key, value] of pairs) labels.set(`http.${section}.${key}`, value);
	};

	const middlewares = splitList(settings.get("middlewares")).map((reference) => {
		const baseName = reference.replace(/@.*/s, "");
		const middleware = definedMiddlewares.get(middlewareSetName(baseName));
		const isRuleDependent =
			middleware !== undefined &&
			middleware.settings.size > 0 &&
			[...middleware.settings.keys()].every((key) => ruleDependentKeyPattern.test(key));
		// A reference with `@file` resolves to the option set that the import creates for the middleware.
		if (!isRuleDependent || middleware.conflict !== undefined || !/^[a-z0-9_-]+$/.test(baseName))
			return `${baseName}@file`;

		add(`middlewares.${baseName}`, middleware.settings);
		return baseName;
	});

	const { service } = target;
	if (typeof service !== "string") add(`services.${name}`, service);

	const router = new Map([...settings, ["service", typeof service === "string" ? `${service}@docker` : name]]);
	if (middlewares.length > 0) router.set("middlewares", middlewares.join());
	else router.delete("middlewares");
	add(`routers.${name}`, router);
	return labels;
}
