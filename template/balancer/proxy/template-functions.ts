import { routesConfig } from "../../config/index.ts";
import * as go from "../../gotmpl/index.ts";
import { allOptions } from "../options/list.ts";
import { routeRecord } from "./route-record.ts";
import { balancerRecord, type RoutesRecord } from "./template-data.ts";

type Types = Readonly<Record<string, go.GoType>>;

const plainTypes: Types = { string: go.stringType, number: go.intType, boolean: go.boolType };

/**
 * Derives a Go struct type from a sample record. Lists are taken to be lists of strings, unless `overrides` gives their
 * type.
 */
function inferStructType(name: string, record: object, overrides: Types = {}) {
	const fieldType = (key: string, value: unknown) =>
		overrides[key] ?? plainTypes[typeof value] ?? go.sliceOf(go.stringType);
	return go.structType(name, Object.fromEntries(Object.entries(record).map((each) => [each[0], fieldType(...each)])));
}

const route = inferStructType("routes.Route", routeRecord({ name: "", servers: [], serverLine: "" }), {
	...Object.assign({}, ...allOptions.map(({ types }) => types)),
	Servers: go.sliceOf(inferStructType("routes.Server", { Name: "", Address: "", Port: 0, Weight: 0 })),
});

const certificate = inferStructType("routes.Certificate", {
	Host: "",
	File: "",
	Source: "",
	NotAfter: "",
	Checksum: "",
});

const host = go.structType("routes.Host", {
	Name: go.stringType,
	NeedsCertificate: go.boolType,
	ChallengePrefixes: go.sliceOf(go.stringType),
	Certificate: go.pointerTo(certificate),
	HTTP: go.sliceOf(go.pointerTo(route)),
	HTTPS: go.sliceOf(go.pointerTo(route)),
});

const settings = { ...balancerRecord(routesConfig({ config: "", "data-dir": "/" })), Hosts: [] };
const balancer = inferStructType("routes.Balancer", settings, {
	TCPPorts: go.sliceOf(go.intType),
	Hosts: go.sliceOf(host),
	ErrorPages: go.sliceOf(inferStructType("routes.ErrorPage", { Status: "", HTML: "" })),
});

const types = { "routes.Route": route, "routes.Certificate": certificate };

/** Returns the functions `routes`, `certificates` and `balancer` (docs/reference/balancer.md). */
export function templateFunctions(data: () => unknown) {
	const read = () => data() as RoutesRecord | undefined;
	const routes = (...words: string[]) => {
		if (words.length > 0 && words.join() !== "backends")
			throw new Error('routes: the only valid argument is "backends"');
		return read()?.[words.length === 0 ? "routes" : "backends"] ?? [];
	};

	return {
		routes: go.goFunc("func(...string) ([]*routes.Route, error)", routes, types),
		certificates: go.goFunc("func() ([]*routes.Certificate, error)", () => read()?.certificates ?? [], types),
		balancer: go.goFunc("func() (any, error)", () => {
			const record = read()?.balancer;
			return record === undefined ? null : go.goPointer(balancer, record);
		}),
	};
}
