import { expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { findInstanceByName } from "./find-instance.ts";

const ofContainer = (name: string, port: number) => ({
	ID: `m2:${name}:${port}`,
	Meta: { disco_container: `m2:${name}` },
});
const Services = { ...[ofContainer("api", 80), ofContainer("db", 1), ofContainer("db", 2), { ID: "job", Meta: null }] };
const client = {
	catalog: { node: async (Node: string) => ({ value: Node === "m2" ? { Node: { Node }, Services } : undefined }) },
	agent: { services: async () => ({}) },
} as unknown as Client;

it.each([
	["api@m2", "m2:api:80"],
	["m2:db:2", "m2:db:2"],
	["job@m2", "job"],
])("finds %s", async (name, ID) => {
	expect(await findInstanceByName(client, name)).toMatchObject({ node: "m2", service: { ID } });
});

it.each([
	["db@m2", "name one of m2:db:1, m2:db:2"],
	["web@m2", 'node "m2" has no instance'],
	["api@m3", 'no node "m3"'],
	["job", "this agent has no service"],
])("refuses %s", (name, message) => expect(findInstanceByName(client, name)).rejects.toThrow(message));
