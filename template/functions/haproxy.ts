import { type GoValue, goFunc } from "../gotmpl/index.ts";
import { withCheckedFilter } from "./checked-filter.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";
import { isOptional } from "./optional-service.ts";
import { fieldValue, stringValue } from "./values.ts";

/**
 * Returns the `haproxyServers` function, which renders the `server` lines of a backend or route. For a backend, the
 * lines come from HAProxy's driver, which keeps them in sync with the servers in the running HAProxy.
 */
export function haproxyFunctions(context: FunctionContext): FunctionFamily {
	const { data, haproxyServers, noteNoServer, template } = context;
	return {
		haproxyServers: goFunc(
			"func(any, ...string) (string, error)",
			(backendOrRoute: GoValue, ...words: readonly string[]) => {
				const mayBeEmpty = isOptional("haproxyServers", words);
				const text = stringValue(backendOrRoute);
				if (text === undefined) {
					const lines = stringValue(fieldValue(backendOrRoute, "HaproxyServers"));
					if (lines === undefined) throw new Error("haproxyServers: the argument must be a backend name or a route");
					return lines;
				}

				if (haproxyServers === undefined) {
					throw new Error(`haproxyServers: cannot follow the backend "${text}" in this kind of template`);
				}

				const backend = withCheckedFilter(context, text);
				const dependency = haproxyServers(backend, template?.destination ?? "");
				const lines = data(dependency) as string | undefined;
				const problem = lines === undefined || mayBeEmpty ? undefined : dependency.explainNoServer?.();
				if (problem !== undefined) noteNoServer?.(backend, problem);
				return lines ?? "";
			},
		),
	};
}
