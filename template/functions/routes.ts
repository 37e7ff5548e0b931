import { goFunc } from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";

/** Returns the balancer's functions. Without a balancer, they fail when they are called. */
export function routeFunctions({ data, routes }: FunctionContext): FunctionFamily {
	const unavailableFunction = (name: string) =>
		goFunc("func(...any) (any, error)", () => {
			throw new Error(`${name}: the configuration has no routes block`);
		});
	return (
		routes?.(data) ??
		Object.fromEntries(["routes", "certificates", "balancer"].map((name) => [name, unavailableFunction(name)]))
	);
}
