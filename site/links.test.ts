import { resolve } from "node:path";
import { expect, it } from "vitest";
import { findRepository, resolveLink } from "./links.ts";

const root = resolve(".");
const page = resolve("docs/start/concepts.md");
/** The relative paths from that page. */
const [toDocs, toRoot] = ["..", "../.."];

const repository = findRepository({
	GITHUB_SERVER_URL: "https://git.example.com",
	GITHUB_REPOSITORY: "owner/disco",
	GITHUB_REF_NAME: "v1.2.3",
});

it.each([
	["#limits", "#limits"],
	["https://example.com/a.md", "https://example.com/a.md"],
	[`${toDocs}/reference/routes.md#timeouts`, `${toDocs}/reference/routes.md#timeouts`],
	[`${toDocs}/README.md#recipes`, "/#recipes"],
	[
		`${toRoot}/CONTRIBUTING.md#the-suites`,
		"https://git.example.com/owner/disco/blob/v1.2.3/CONTRIBUTING.md#the-suites",
	],
	[`${toRoot}/examples/haproxy/`, "https://git.example.com/owner/disco/tree/v1.2.3/examples/haproxy"],
	[`${toDocs}/internals`, "https://git.example.com/owner/disco/tree/v1.2.3/docs/internals"],
])("%s leads to %s", (link, target) => {
	expect(resolveLink(link, page, { root, repository })).toBe(target);
});

it("a link that leaves docs/ has no target without a repository", () => {
	expect(resolveLink(`${toRoot}/examples`, page, { root, repository: findRepository({}) })).toBeUndefined();
});

it.each([`${toDocs}/missing.md`, `${toRoot}/examples/missing.yaml`])("rejects the dead link %s", (link) => {
	expect(() => resolveLink(link, page, { root, repository })).toThrow(`docs/start/concepts.md links to ${link}`);
});
