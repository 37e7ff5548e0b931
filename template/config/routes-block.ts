import { type RoutesLayer, routeSettings } from "../../balancer/settings/index.ts";
import { field } from "../../lib/hcl/index.ts";
import { block, to } from "./rows.ts";

const fieldByKind = { string: field.text, int: field.int, list: field.texts, bool: field.bool };
const blockFields = Object.entries(routeSettings).map(([name, { kind }]) => [
	name.replaceAll("-", "_"),
	{ name, field: fieldByKind[kind] },
]);

/** The `routes` block of a configuration file. The balancer defines its keys. */
export const routesBlock = block<RoutesLayer>({
	...Object.fromEntries(blockFields),
	config: to<RoutesLayer, "config">("config", field.text),
});
