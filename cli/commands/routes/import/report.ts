import { showInvisible } from "../../../../lib/text/index.ts";
import { routeKeys } from "../../../../protocol/routes/index.ts";
import { isAddressKey } from "../../../../protocol/routes/meta-keys.ts";
import type { Plan } from "./plan.ts";
import type { Changes } from "./store.ts";

interface Outcome {
	readonly changes: Changes;
	readonly certificates: readonly Readonly<Record<"imported" | "leftOut", readonly string[]>>[];
	/** The names of all registered services. */
	readonly services: ReadonlySet<string>;
	readonly dry: boolean;
}

/** Formats the report of an import. Options are listed without their values, which may be secrets. */
export function formatImportReport(plan: Plan, outcome: Outcome): string {
	const { changes, certificates, dry } = outcome;
	const imported = [...listImportedItems(plan), ...certificates.flatMap((each) => each.imported)];

	const sections = {
		[dry ? "Would import" : "Imported"]: imported.length > 0 ? imported : ["nothing"],
		[dry ? "Would remove" : "Removed"]: changes.removed.map((name) => `service ${name}`),
		"Kept, because you wrote them yourself": [...changes.kept],
		"These disable the routes that use them": listDisablingSets(plan, outcome),
		"Left out": [
			...[...plan.sets].flatMap(([name, { options }]) =>
				options["warning"] ? `set ${name}: ${options["warning"]}` : [],
			),
			...plan.leftOut,
			...certificates.flatMap((each) => each.leftOut),
		],
		"Start the balancer with these variables": plan.variables,
	};

	return Object.entries(sections)
		.filter(([, lines]) => lines.length > 0)
		.map(([title, lines]) => `${[`${title}:`, ...new Set(lines)].map(showInvisible).join("\n  ")}\n`)
		.join("\n");
}

function listImportedItems({ sets, defaults, users, services, containerRouters }: Plan): readonly string[] {
	return [
		...[...sets].flatMap(([name, { options }]) => {
			const names = Object.keys(options).filter((key) => key !== "warning");
			return "problem" in options ? [] : `set ${name}: ${names.join(", ") || "needs no options"}`;
		}),
		...defaults.map((name) => `set default: uses ${name}`),
		...[...users].flatMap(([name, { text }]) => {
			const userCount = text.split("\n").length - 1;
			return text === "" ? [] : `user list ${name}: ${userCount} ${userCount === 1 ? "user" : "users"}`;
		}),
		...services.flatMap(({ name, urls, meta }) =>
			Object.keys(meta)
				.filter(isAddressKey)
				.map((key) => {
					const target = `${key}_problem` in meta ? "disabled" : (meta[`${key}_redirect`] ?? urls.join(", "));
					return `route ${meta[key]}: ${target} (service ${name})`;
				}),
		),
		...containerRouters.map(({ name, target }) => {
			const containers = target.containers.map((each) => each.name).join(", ");
			return `router ${name}: container ${containers} (needs DISCO_TRAEFIK_ROUTERS)`;
		}),
	];
}

/** Returns a line for each option set that is unusable or undefined, and therefore disables the routes that use it. */
function listDisablingSets({ sets, missing, logins }: Plan, { changes, services }: Outcome): readonly string[] {
	const unusable = [...sets].flatMap(([name, { options }]) => {
		if (changes.kept.has(routeKeys.options + name)) return [];
		if ("problem" in options)
			return `set ${name}: ${options["problem"]}; run "disco routes options set ${name} ..." to replace the set`;

		const authService = options["forward_auth"]?.replace(/\/.*/, "");
		if (authService === undefined || services.has(authService) || logins.includes(authService)) return [];
		return `set ${name}: the forward auth service ${authService} is not registered; set SERVICE_<port>_NAME=${authService} on its container, or add the output of "docker inspect"`;
	});

	const undefinedSets = missing.filter((name) => !changes.stored.has(routeKeys.options + name));
	return [
		...unusable,
		...undefinedSets.map((name) => `set ${name}: it is not defined; import the file or the container that defines it`),
	];
}
