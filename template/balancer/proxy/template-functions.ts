import { routesConfig } from "../../config/index.ts";
import * as go from "../../gotmpl/index.ts";
import { allOptions } from "../options/list.ts";
import { routeRecord } from "./route-record.ts";
import { balancerRecord, type RoutesRecord } from "./template-data.ts";

/**
 * Go types, by field name or by the result of `typeof`. Templates are executed with Go's semantics, so the JavaScript
 * records that they see need Go types.
 */
type Types = Readonly<Record<string, go.GoType>>;

const plainTypes: Types = { string: go.stringType, number: go.intType, boolean: go.boolType };

/**
 * Derives a Go struct type from a sample record. A field that is not a string, number or boolean is assumed to be a
 * list of strings, unless `overrides` specifies its type.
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

const sampleBalancer = { ...balancerRecord(routesConfig({ config: "", "data-dir": "/" })), Hosts: [] };
const balancerType = inferStructType("routes.Balancer", sampleBalancer, {
	TCPPorts: go.sliceOf(go.intType),
	Hosts: go.sliceOf(host),
	ErrorPages: go.sliceOf(inferStructType("routes.ErrorPage", { Status: "", HTML: "" })),
});

/** The types that the function signatures below refer to by name. */
const types = { "routes.Route": route, "routes.Certificate": certificate };

/**
 * Returns the template functions `routes`, `certificates` and `balancer` (docs/reference/balancer.md). `data` returns
 * the current `RoutesRecord`, or undefined if there is none yet.
 */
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
			return record === undefined ? null : go.goPointer(balancerType, record);
		}),
	};
}
