import { describe, expect, it } from "vitest";
import { nodeClock } from "../../../lib/node/index.ts";
import type { HttpServerOptions } from "../handler/options.ts";
import { unsupportedMeshPaths } from "./mesh.ts";
import { openApiDocument } from "./openapi.ts";
import { removedRoutes } from "./removed.ts";
import { createRoutes } from "./routes.ts";

/** The options include only what the route table needs. */
const table = createRoutes({ config: {}, clock: nodeClock } as unknown as HttpServerOptions);

describe("OpenAPI document", () => {
	it("describes every operation but those that are refused, and nothing else", () => {
		const operations = table.flatMap(({ path, methods }) => Object.keys(methods).map((method) => `${method} ${path}`));
		const refused = unsupportedMeshPaths.flatMap((path) =>
			["GET", "PUT", "POST", "DELETE"].map((method) => `${method} ${path}`),
		);
		const removed = removedRoutes.flatMap(({ path, methods }) =>
			Object.keys(methods).map((method) => `${method} ${path}`),
		);
		const expected = operations.filter((name) => !removed.includes(name) && !refused.includes(name)).sort();
		const described = table.flatMap(({ path, about = {} }) => Object.keys(about).map((method) => `${method} ${path}`));
		expect(described.sort()).toEqual(expected);
	});

	it("refers only to what is there, and gives each operation a name of its own", () => {
		const text = JSON.stringify(openApiDocument(table));
		const document = JSON.parse(text);
		for (const [, name = ""] of text.matchAll(/"#\/components\/parameters\/([^"]+)"/g)) {
			expect(document.components.parameters).toHaveProperty([name]);
		}
		const ids = [...text.matchAll(/"operationId":"([^"]+)"/g)].map(([, id]) => id);
		expect(new Set(ids).size).toBe(ids.length);
	});

	it("shows what the parsers accept", () => {
		const document = JSON.parse(JSON.stringify(openApiDocument(table)));
		expect(document.openapi).toBe("3.1.0");
		const { put } = document.paths["/v1/agent/service/register"];
		const { schema } = put.requestBody.content["application/json"];
		expect(schema.properties.Tags).toEqual({ type: "array", items: { type: "string" } });
		expect(schema.properties.Checks.items.properties.Interval.type).toEqual(["string", "integer"]);
		expect(document.paths["/v1/kv/{key}"].get.parameters).toContainEqual({
			$ref: "#/components/parameters/recurse",
		});
	});
});
