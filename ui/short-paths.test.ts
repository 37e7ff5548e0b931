import { expect, it } from "vitest";
import { withDatacenter } from "./short-paths.ts";

it.each([
	["routes", "dc1", "dc1/routes"],
	["routes/", "dc1", "dc1/routes/"],
	["services/web", "dc1", "dc1/services/web"],
	["", "dc1", ""],
	["dc2", "dc1", "dc2"],
	["dc1/routes", "dc1", "dc1/routes"],
	["tools/services", "dc1", "tools/services"],
	["tools", "tools", "tools"],
])("the path %j in %s opens %j", (path, datacenter, expected) => {
	expect(withDatacenter(path, datacenter, ["routes", "services", "tools"])).toBe(expected);
});
