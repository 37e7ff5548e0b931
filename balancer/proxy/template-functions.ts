import * as go from "../../template/gotmpl/index.ts";
import { allOptions } from "../options/list.ts";
import { routesConfig } from "../settings/index.ts";
import { routeRecord } from "./route-record.ts";
import { balancerRecord, type RoutesRecord } from "./template-data.ts";

/**
 * Go types, by field name or by the result of `typeof`. Templates are executed with Go's semantics, so the JavaScript
 * records that they see need Go types.
 */
type GoTypes = Readonly<Record<string, go.GoType>>;

const plainTypes: GoTypes = { string: go.stringType, number: go.intType, boolean: go.boolType };

/**
 * Derives a Go struct type from a sample record. A field that is not a string, number or boolean is assumed to be a
 * list of strings, unless `overrides` specifies its type.
 */
function inferStructType(name: string, record: object, overrides: GoTypes = {}) {
	const fieldType = (key: string, value: unknown) =>
		overrides[key] ?? plainTypes[typeof value] ?? go.sliceOf(go.stringType);
	return go.structType(name, Object.fromEntries(Object.entries(record).map((each) => [each[0], fieldType(...each)])));
}

const routeType = inferStructType("routes.Route", routeRecord({ name: "", servers: [], serverLine: "" }), {
	...Object.assign({}, ...allOptions.map(({ types }) => types)),
	Servers: go.sliceOf(inferStructType("routes.Server", { Name: "", Address: "", Port: 0, Weight: 0 })),
});

const certificateType = inferStructType("routes.Certificate", {
	Host: "",
	File: "",
	Source: "",
	NotAfter: "",
	Checksum: "",
});

const hostType = go.structType("routes.Host", {
	Name: go.stringType,
	NeedsCertificate: go.boolType,
	ChallengePrefixes: go.sliceOf(go.stringType),
	Certificate: go.pointerTo(certificateType),
	HTTP: go.sliceOf(go.pointerTo(routeType)),
	HTTPS: go.sliceOf(go.pointerTo(routeType)),
});

const sampleBalancer = { ...balancerRecord(routesConfig({ config: "", "data-dir": "/" })), Hosts: [] };
const balancerType = inferStructType("routes.Balancer", sampleBalancer, {
	TCPPorts: go.sliceOf(go.intType),
	Hosts: go.sliceOf(hostType),
	ErrorPages: go.sliceOf(inferStructType("routes.ErrorPage", { Status: "", HTML: "" })),
});

/** The types that the function signatures below refer to by name. */
const types = { "routes.Route": routeType, "routes.Certificate": certificateType };

/**
 * Returns the template functions `routes`, `certificates` and `balancer` (docs/reference/balancer.md). `data` returns
 * the current `RoutesRecord`, or undefined if there is none yet.
 */
export function templateFunctions(data: () => unknown) {
	const read = () => data() as RoutesRecord | undefined;

	const routes = (...args: string[]) => {
		if (args.length > 0 && args.join() !== "backends") throw new Error('routes: the only valid argument is "backends"');
		return read()?.[args.length === 0 ? "routes" : "backends"] ?? [];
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
