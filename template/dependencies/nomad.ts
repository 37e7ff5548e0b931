import { encodePath } from "../../lib/secrets/connection.ts";
import type { Dependency } from "./dependency.ts";
import type { DependencyKind } from "./kinds.ts";
import { sortedStrings } from "./order.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";

const namespaceAndRegion = String.raw`(?:@(?<namespace>[\w-]+|\*)(?:\.(?<region>[\w-]+))?)?`;
const variableGrammar = buildGrammar("/?(?<path>[^@]+)", namespaceAndRegion);
const listGrammar = buildGrammar("/?(?<path>[^@]*)", namespaceAndRegion);
/** A region has the same syntax as a datacenter. */
const servicesGrammar = buildGrammar(argumentSyntax.datacenter);
const serviceGrammar = buildGrammar(argumentSyntax.tag, argumentSyntax.serviceName, argumentSyntax.datacenter);

/** The metadata of a Nomad variable, which is all that a list of variables contains. Times are in nanoseconds. */
export interface VariableMeta {
	readonly Namespace: string;
	readonly Path: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	readonly CreateTime: number;
	readonly ModifyTime: number;
}

export interface Variable extends VariableMeta {
	readonly Items: Readonly<Record<string, string>>;
}

/** An instance of a service, as Nomad's API returns it. */
interface Registration {
	readonly ID: string;
	readonly ServiceName: string;
	readonly NodeID: string;
	readonly Address: string;
	readonly Port: number;
	readonly Datacenter: string;
	readonly Tags: readonly string[] | null;
	readonly JobID: string;
	readonly AllocID: string;
}

type NomadKind = Extract<DependencyKind, `nomad.${string}`>;

/** Returns a dependency on a blocking query. `convert` receives undefined if Nomad has nothing at the path. */
function nomadDependency<Body>(
	kind: NomadKind,
	argument: string,
	path: string,
	parameters: Readonly<Record<string, string | undefined>>,
	convert: (body: Body | undefined) => unknown,
): Dependency {
	return {
		kind,
		id: dependencyId(kind, argument),
		server: "nomad",
		async fetch({ nomad }, options) {
			if (nomad === undefined) throw new Error("Nomad is not available here");
			const response = await nomad(`/v1/${encodePath(path)}`, parameters, options);
			return { ...response, value: convert((response.value ?? undefined) as Body | undefined) };
		},
	};
}

function variableQuery(
	kind: NomadKind,
	text: string,
	convert: (variable: Variable | undefined) => unknown,
): Dependency {
	const { path = "", namespace, region } = matchArgument(variableGrammar, text.trim().replace(/^\/+|\/+$/g, ""), kind);
	const argument = path + withPrefix("@", namespace) + withPrefix(".", region);
	return nomadDependency(kind, argument, `var/${path}`, { namespace, region }, convert);
}

/**
 * Reads the variable at `PATH[@NAMESPACE[.REGION]]`. It has no value while the variable is missing. Error:
 * `DEPENDENCY_FORMAT`.
 */
export function variableDependency(text: string): Dependency {
	return { ...variableQuery("nomad.var.block", text, (variable) => variable), secret: ["Items"] };
}

/** Reads whether a variable exists. Error: `DEPENDENCY_FORMAT`. */
export function variableExistsDependency(text: string): Dependency {
	return variableQuery("nomad.var.get", text, (variable) => variable !== undefined);
}

/**
 * Lists the variables with a prefix. If `waitsUntilNonEmpty` is set, it has no value while the list is empty, so the
 * template waits. Error: `DEPENDENCY_FORMAT`.
 */
export function variableListDependency(text: string, waitsUntilNonEmpty: boolean): Dependency {
	const { path = "", namespace, region } = matchArgument(listGrammar, text, "nomad.var.list");
	const prefix = /^\/*$/.test(path) ? "" : path;
	const kind = waitsUntilNonEmpty ? "nomad.var.safelist" : "nomad.var.list";
	const argument = prefix + withPrefix("@", namespace) + withPrefix(".", region);

	const convert = (list: readonly VariableMeta[] = []) => (waitsUntilNonEmpty && list.length === 0 ? undefined : list);
	return nomadDependency(kind, argument, "vars", { prefix, namespace, region }, convert);
}

/** Lists the names and tags of all services. The argument has the form `[@REGION]`. Error: `DEPENDENCY_FORMAT`. */
export function nomadServicesDependency(text: string): Dependency {
	const { datacenter: region } = matchArgument(servicesGrammar, text, "nomad.services");
	type Body = readonly { readonly Services: readonly Registration[] | null }[];
	return nomadDependency<Body>("nomad.services", withPrefix("@", region), "services", { region }, (namespaces) =>
		(namespaces?.[0]?.Services ?? [])
			.map(({ ServiceName, Tags }) => ({ Name: ServiceName, Tags: sortedStrings(Tags ?? []) }))
			.sort((a, b) => (a.Name < b.Name ? -1 : 1)),
	);
}

/**
 * Reads the instances of `[TAG.]NAME[@REGION]`. If `choose` is set to `COUNT|KEY`, Nomad selects COUNT instances, and
 * the same KEY selects the same ones. Error: `DEPENDENCY_FORMAT`.
 */
export function nomadServiceDependency(text: string, choose: string | undefined): Dependency {
	const { tag, name, datacenter: region } = matchArgument(serviceGrammar, text, "nomad.service");
	const argument = text + withPrefix(":", choose);
	return nomadDependency<readonly Registration[]>(
		"nomad.service",
		argument,
		`service/${name}`,
		{ region, choose },
		(entries = []) =>
			entries
				.filter(({ Tags }) => tag === undefined || Tags?.includes(tag))
				.map(({ ID, ServiceName: Name, NodeID: Node, Address, Port, Datacenter, Tags, JobID, AllocID }) => ({
					...{ ID, Name, Node, Address, Port, Datacenter, JobID, AllocID },
					Tags: sortedStrings(Tags ?? []),
				})),
	);
}
