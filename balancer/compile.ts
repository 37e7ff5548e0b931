import { isDeepStrictEqual } from "node:util";
import { groupBy } from "../lib/collections/group-by.ts";
import { withScope } from "./inside/claims.ts";
import { adaptClaimsToTemplate } from "./proxy/older-template.ts";
import type { Claim } from "./routes/labels.ts";
import { withSchemes } from "./routes/schemes.ts";
import { withHiddenPaths } from "./routes/second-hosts.ts";
import { type TableState, type UpdateInput, updateTable } from "./routes/table-updates.ts";
import { type HostRouters, indexRouters, withTraefikRouters } from "./routes/traefik-routers.ts";
import type { RouteRecords, RouteTable } from "./routes/types.ts";
import { createOptionSetApplier } from "./routes/with-sets.ts";
import { type NginxProxyFiles, withNginxProxyFiles } from "./sources/nginx-proxy-files.ts";

/**
 * Everything that the routes depend on. A claim is a service instance's request for a route; here, the claims are still
 * exactly as the labels declare them.
 */
export interface CompileInput extends UpdateInput {
	readonly records: RouteRecords;
	readonly nginxProxyFiles: NginxProxyFiles;
	/** The text of the template in use, and the text of the built-in template. */
	readonly template: { readonly text: string; readonly builtIn: string };
}

/** The route table, and the cache for the next call to `compile`. */
export interface Compiled {
	readonly table: RouteTable;
	readonly rules: Rules;
	readonly hosts: ReadonlyMap<string | undefined, CompiledHost>;
	readonly tableState: TableState;
}

/**
 * The compilation steps that depend on settings. `source` holds the settings that they were built from, so that they
 * are rebuilt only when those change.
 */
interface Rules {
	readonly source: unknown;
	readonly applyNginxProxyFiles: (claim: Claim) => Claim;
	readonly applyOptionSets: (claim: Claim) => Claim;
	readonly fitToTemplate: (claims: readonly Claim[]) => readonly Claim[];
}

/**
 * The cached result for one host. `claims` stays valid while the two inputs, `declared` and `routers`, do not change.
 */
interface CompiledHost {
	readonly declared: readonly Claim[];
	readonly routers: HostRouters;
	readonly claims: readonly Claim[];
}

/**
 * Turns labels, KV records and settings into the route table. It is a pure function. Hosts whose inputs have not
 * changed are reused from `previous`.
 */
export function compile(input: CompileInput, previous: Compiled | undefined): Compiled {
	const rules = prepareRules(input, previous?.rules);
	// If the settings have changed, every host must be compiled again.
	const cache = rules === previous?.rules ? previous.hosts : undefined;
	const findTraefikRouters = indexRouters(input.claims, input.records.reserved);

	const hosts = new Map<string | undefined, CompiledHost>();
	const claims: Claim[] = [];
	for (const [name, declared] of groupBy(input.claims, ({ address }) => address?.host)) {
		const routers = findTraefikRouters(name ?? "");
		const cached = cache?.get(name);
		const isCurrent =
			cached !== undefined && haveEqualItems(cached.declared, declared) && haveEqualItems(cached.routers, routers);
		const compiled = isCurrent ? cached.claims : compileHost(declared, routers, rules);

		hosts.set(name, { declared, routers, claims: compiled });
		for (const claim of compiled) claims.push(claim);
	}

	const tableState = updateTable({ ...input, claims }, previous?.tableState);
	return { table: tableState.table, rules, hosts, tableState };
}

/**
 * Turns one host's declared claims into their final form, in which competing claims can be compared. nginx-proxy files
 * and option sets are applied first, because they can add access restrictions that the later steps must see.
 */
function compileHost(declared: readonly Claim[], routers: HostRouters, rules: Rules): readonly Claim[] {
	const configured = declared.map(rules.applyNginxProxyFiles).map(rules.applyOptionSets);
	const scoped = configured.map((claim) => withHiddenPaths(claim, rules.applyOptionSets)).map(withScope);

	const expanded = withSchemes(scoped);
	const prioritized = withTraefikRouters(expanded, routers);

	return rules.fitToTemplate(prioritized);
}

function prepareRules(input: CompileInput, previous: Rules | undefined): Rules {
	const { records, settings, nginxProxyFiles, template } = input;
	const source = [records.sets, settings.partials, nginxProxyFiles, template];
	if (previous !== undefined && isDeepStrictEqual(source, previous.source)) return previous;

	return {
		source,
		applyNginxProxyFiles: (claim) => withNginxProxyFiles(claim, nginxProxyFiles),
		applyOptionSets: createOptionSetApplier(records.sets, settings.partials),
		fitToTemplate: adaptClaimsToTemplate(template.text, template.builtIn),
	};
}

function haveEqualItems<Item>(before: readonly Item[], now: readonly Item[]): boolean {
	return before.length === now.length && before.every((item, index) => isDeepStrictEqual(item, now[index]));
}
