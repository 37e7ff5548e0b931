import { expect, it } from "vitest";
import { HttpStatusError } from "../../client/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { readWithFilter } from "../../protocol/catalog/instance-filter.ts";
import { listedServiceDependency, serviceDependency } from "./index.ts";
import { preparedQueryDependency } from "./prepared-query.ts";

const listed = [
	{ Name: "api", Tags: ["web,secure"] },
	{ Name: "shop.api", Tags: [] },
	{ Name: "here where there", Tags: [] },
];

it.each([
	["a,b.web", "health.service(a,b.web|passing)"],
	['web@dc2|any where Node.Meta.a == "x@y|z"', 'health.service(web@dc2|any where Node.Meta.a == "x@y|z")'],
])("reads %s", (text, id) => expect(serviceDependency(text).id).toBe(id));

it.each(["web where", "web where ", ",a.web", "web where a\nand b"])("refuses %j", (text) => {
	expect(() => serviceDependency(text)).toThrow(expect.objectContaining({ code: "DEPENDENCY_FORMAT" }));
});

it.each([
	["web,secure.api", { Kind: "service", Name: "api", Tag: "web,secure" }],
	["a,b.api", { Kind: "service", Name: "api", Tag: "a", OtherTags: ["b"] }],
	["a, b.api", { Kind: "service", Name: "api", Tag: "a", OtherTags: ["b"] }],
	["here where there", { Kind: "service", Name: "here where there" }],
	["shop.api where Service.ID == v1.api", { Kind: "service", Name: "shop.api", Selector: expect.any(String) }],
])("finds %s among the listed services", (text, use) => {
	expect(listedServiceDependency(text, () => listed)?.use).toEqual(use);
});

const failure = (body: string) => new HttpStatusError(500, body, "the agent");

it.each([
	["blames the filter", [failure("bad"), "all", failure("bad")], "FILTER_INVALID"],
	["blames an agent that also fails without it", [failure("no leader"), failure("no leader")], "HTTP_STATUS"],
	["gets over a passing failure", [failure("no leader"), "all", "some"], "some"],
])("a read with a filter %s", async (_, responses, expected) => {
	const read = async () => {
		const response = responses.shift();
		if (response instanceof Error) throw response;
		return response;
	};
	expect(await readWithFilter("a", read).catch(({ code }) => code)).toBe(expected);
});

it.each([
	["a filter", serviceDependency("web where Service.Port == 80")],
	["a prepared query", preparedQueryDependency("web")],
])("%s has its instances although the token may not see the others", async (_, dependency) => {
	const entries = [{ Node: { Node: "n1" }, Service: { ID: "web", Service: "web", Port: 80, Weights: {} }, Checks: [] }];
	const service = async (_name: string, { filter = "not" }) =>
		filter.startsWith("not") ? Promise.reject(new DiscoError("READ_DENIED", "")) : { value: entries, index: 1 };
	const execute = async () => ({ value: { Service: "web", Nodes: entries } });
	const context = { client: { health: { service }, preparedQuery: { execute } }, clock: new FakeClock() };

	const options = { index: 0, waitMs: 60_000, signal: new AbortController().signal };
	expect((await dependency.fetch(context as never, options as never)).value).toMatchObject([{ Port: 80 }]);
});
