import { type Headline, headlineCells } from "./headlines.ts";
import type { Table } from "./table.ts";

interface Excerpt {
	/** The name in the markers of the manual's page. */
	readonly name: string;
	readonly peer: string;
	readonly peerColumn?: string;
	/** The label defaults to that of the full table's row. */
	readonly rows: readonly (readonly [table: string, row: string, label?: string])[];
}

/** The rows of the full tables that the manual repeats, including those that speak against disco. */
const excerpts: readonly Excerpt[] = [
	{
		name: "From Docker to HAProxy",
		peer: "Consul and consul-template",
		rows: [
			["From Docker to HAProxy", "one more instance: until HAProxy serves it"],
			["From Docker to HAProxy", "one more instance: CPU time"],
			["From Docker to HAProxy", "a new service: until HAProxy serves it"],
			["From Docker to HAProxy", "a new service: CPU time"],
			["From Docker to nginx", "one more instance: until nginx serves it"],
			["From Docker to HAProxy", "memory (PSS) of the three programs"],
		],
	},
	{
		name: "Templates",
		peer: "consul-template",
		rows: [
			["Templates", "one change among 10,000 instances: CPU time"],
			["Templates", "`-once` with 1,000 services, from a Consul agent"],
			["Secrets", "200 secrets: time", "`-once` with 200 secrets from Vault"],
			["Secrets", "no secret: time", "`-once` without data"],
		],
	},
	{
		name: "The agent",
		peer: "Consul",
		rows: [
			["Different requests", "server: GET of another key", "read a key"],
			["Different requests", "server: health of another service", "read a service's health"],
			["Different requests", "server: registration that changes a port", "change a registration"],
			[
				"Ten times the data",
				"server: health of a service, first read after a change",
				"read a service's health for the first time after a change",
			],
			["Three servers", "PUT at the leader, 64 connections", "write a key, with three servers"],
			["Repeated requests", "DNS, A", "repeat a DNS query"],
			["Start and idle server", "idle server: resident memory afterwards", "memory of an idle server"],
		],
	},
	{
		name: "Routes",
		peer: "Traefik",
		rows: [
			["Routes", "GET over HTTPS"],
			["Routes", "POST"],
			["Routes", "failed requests while the only container is replaced"],
			["Across machines", "on another machine, with TLS", "requests to another machine, with TLS"],
			[
				"An idle machine",
				"share of a core, in the balancer's container: 10 routes",
				"share of a core while idle, with 10 routes",
			],
			["An idle machine", "memory (PSS) of the balancer's container: 10 routes", "memory (PSS) with 10 routes"],
			["Thousands of routes", "5,000: first start until all respond", "first start with 5,000 routes"],
			["Thousands of routes", "5,000: one more route until it responds", "one more route among 5,000"],
		],
	},
	{
		name: "One bad replica",
		peer: "Traefik",
		peerColumn: "traefik-tuned",
		rows: [
			["One bad replica", "returns 500"],
			["One bad replica", "needs a second"],
			["One bad replica", "hangs"],
		],
	},
	{
		name: "Deployments",
		peer: "`docker compose up -d`",
		rows: [
			["Deployments", "10 good versions on one machine"],
			["Deployments", "a version that passes its probe, and returns 500 for every POST"],
			["Deployments", "time beyond the application's start and the watch"],
		],
	},
];

/** Returns the tables of the manual's page: the machine, and excerpts of the other tables without their ranges. */
export function summaryTables(tables: readonly Table[]): readonly Table[] {
	const machine = tables.filter(({ name }) => name === "Machine");

	const summaries = excerpts.map(({ name, peer, peerColumn, rows }) => ({
		name,
		head: ["", "disco", peer, "disco is"],
		rows: rows.map(([table, row, label = row]) => {
			const source: Headline["source"] = [table, row];
			return [label, ...headlineCells(tables, source, peerColumn)];
		}),
	}));

	return [...machine, ...summaries];
}
