import { expect, test } from "vitest";
import { balancerCommand } from "./balancer.ts";

test.each(["balancer.token", "routes.key"])("the balancer does not start without the cluster's %s", (missing) => {
	const without = (name: string) => () =>
		balancerCommand({ exists: (path: string) => !path.endsWith(name) } as never, "/data");
	expect(without("other")).not.toThrow();
	expect(without(missing)).toThrow(expect.objectContaining({ code: "EDGE_NOT_ADMITTED" }));
});
