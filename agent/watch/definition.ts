import { DiscoError } from "../../lib/errors.ts";

/**
 * Describes the data that a watch monitors. Each type corresponds to a blocking query of the HTTP API: one KV key
 * (`key`), all keys under a prefix (`keyprefix`), the list of services or nodes (`services`, `nodes`), the instances of
 * one service (`service`), health checks (`checks`), or user events (`event`).
 */
export type WatchDefinition =
	| { readonly type: "key"; readonly key: string }
	| { readonly type: "keyprefix"; readonly prefix: string }
	| { readonly type: "services"; readonly filter?: string }
	| { readonly type: "nodes"; readonly filter?: string }
	| {
			readonly type: "service";
			readonly service: string;
			readonly tags: readonly string[];
			readonly passingOnly: boolean;
			readonly filter?: string;
	  }
	| { readonly type: "checks"; readonly service?: string; readonly state: string; readonly filter?: string }
	| { readonly type: "event"; readonly name: string };

/** The parameters from the command line or the configuration, before validation. */
export interface WatchParameters {
	readonly type?: string | undefined;
	readonly key?: string | undefined;
	readonly prefix?: string | undefined;
	readonly service?: string | undefined;
	readonly tags?: readonly string[] | undefined;
	readonly passingOnly?: boolean | undefined;
	readonly state?: string | undefined;
	readonly name?: string | undefined;
	/** An expression in the API's filter language. Empty means no filter. */
	readonly filter?: string | undefined;
}

const typeList = "key, keyprefix, services, nodes, service, checks or event";
const checkStates = ["any", "passing", "warning", "critical", "maintenance"];

/** Validates the parameters. Fails with `WATCH_INVALID` if one is missing or cannot be combined with the others. */
export function parseWatch(parameters: WatchParameters): WatchDefinition {
	const filter = parameters.filter === undefined || parameters.filter === "" ? {} : { filter: parameters.filter };
	if ("filter" in filter && ["key", "keyprefix", "event"].includes(parameters.type ?? ""))
		throw invalid(`a watch of type ${parameters.type} cannot have a filter; remove it`);

	switch (parameters.type) {
		case "key":
			return { type: "key", key: requireParameter(parameters.key, "key", "key") };
		case "keyprefix":
			return { type: "keyprefix", prefix: requireParameter(parameters.prefix, "prefix", "keyprefix") };
		case "services":
		case "nodes":
			return { type: parameters.type, ...filter };
		case "service":
			return {
				type: "service",
				service: requireParameter(parameters.service, "service", "service"),
				tags: parameters.tags ?? [],
				passingOnly: parameters.passingOnly ?? false,
				...filter,
			};
		case "checks":
			return parseChecksWatch(parameters, filter);
		case "event":
			return { type: "event", name: parameters.name ?? "" };
		case undefined:
		case "":
			throw invalid(`a watch needs a type: ${typeList}`);
		default:
			throw invalid(`unknown watch type "${parameters.type}"; use ${typeList}`);
	}
}

function parseChecksWatch({ service, state }: WatchParameters, filter: { readonly filter?: string }): WatchDefinition {
	if (service !== undefined && service !== "") {
		if (state !== undefined && state !== "")
			throw invalid("a watch of type checks takes a service or a state, not both; remove one of them");
		return { type: "checks", service, state: "any", ...filter };
	}

	const requestedState = state === undefined || state === "" ? "any" : state;
	if (!checkStates.includes(requestedState))
		throw invalid(`unknown state "${requestedState}" in a watch of type checks; use ${checkStates.join(", ")}`);
	return { type: "checks", state: requestedState, ...filter };
}

function requireParameter(value: string | undefined, parameter: string, type: string): string {
	if (value === undefined || value === "") throw invalid(`a watch of type ${type} needs a ${parameter}`);
	return value;
}

function invalid(text: string): DiscoError {
	return new DiscoError("WATCH_INVALID", text);
}
