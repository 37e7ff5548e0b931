import { expect, it } from "vitest";
import { buildFields, buildQuery } from "./definition.ts";

const query = {
	ID: "id",
	Name: "db",
	Token: "t",
	Service: {
		Service: "postgres",
		Tags: ["primary", "!old"],
		OnlyPassing: true,
		Near: "_agent",
		NodeMeta: { rack: "1" },
		Failover: { NearestN: 2, Datacenters: ["dc2"] },
	},
	DNS: { TTL: "10s" },
	Template: { Type: "name_prefix_match", Regexp: "^db-(.*)$", RemoveEmptyTags: true },
};

const valuesOf = (fields: ReturnType<typeof buildFields>) =>
	Object.fromEntries(fields.map(({ name, initial = "" }) => [name, initial]));

it("keeps a query that was not changed", () => {
	expect(buildQuery(valuesOf(buildFields(query)), query)).toEqual(query);
});

it("keeps settings that are not in the form", () => {
	const targets = { ...query, Service: { Service: "a", Failover: { Targets: [{ Datacenter: "dc3" }] } } };
	const changed = buildQuery({ ...valuesOf(buildFields(targets)), service: " b " }, targets);
	expect(changed.Service).toMatchObject({ Service: "b", Failover: { Targets: [{ Datacenter: "dc3" }] } });
	expect(changed.Service.Failover).not.toHaveProperty("Datacenters");
	expect(changed.Token).toBe("t");
});

it("makes a new query, and refuses a number that is none", () => {
	const values = { ...valuesOf(buildFields(undefined)), name: "web", service: "web" };
	expect(buildQuery(values, undefined)).toMatchObject({ Name: "web", Service: { OnlyPassing: false, Tags: [] } });
	expect(() => buildQuery({ ...values, nearest: "two" }, undefined)).toThrow("whole number");
});
