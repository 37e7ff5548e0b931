import {
	agentServiceSelectors,
	catalogServiceSelectors,
	checkSelectors,
	nodeInfoSelectors,
	nodeSelectors,
	type Selectors,
	serviceSelectors,
} from "../../structs/index.ts";

const member: Selectors = {
	Name: "string",
	Addr: "string",
	Port: "int",
	Tags: { map: "string" },
	Status: "int",
	ProtocolMin: "int",
	ProtocolMax: "int",
	ProtocolCur: "int",
	DelegateMin: "int",
	DelegateMax: "int",
	DelegateCur: "int",
};

/** The fields that a filter can select, for each kind of response. */
export const schemas = {
	node: nodeSelectors,
	"node-info": nodeInfoSelectors,
	member,
	service: serviceSelectors,
	check: checkSelectors,
	"agent-service": agentServiceSelectors,
	"catalog-service": catalogServiceSelectors,
	"health-service": {
		Node: { fields: nodeSelectors },
		Service: { fields: serviceSelectors },
		Checks: { list: { fields: checkSelectors } },
	},
} as const satisfies Readonly<Record<string, Selectors>>;

export type SchemaName = keyof typeof schemas;
