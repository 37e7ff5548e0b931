import type { RoutesRecord } from "../dependencies/index.ts";
import { boolType, goFunc, goPointer, intType, pointerTo, sliceOf, stringType, structType } from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";

const texts = sliceOf(stringType);
const namedValues = sliceOf(structType("routes.NamedValue", { Name: stringType, Value: stringType }));

const routeType = structType("routes.Route", {
	Backend: stringType,
	Key: stringType,
	Address: stringType,
	Scheme: stringType,
	Host: stringType,
	Path: stringType,
	Port: intType,
	Service: stringType,
	Mode: stringType,
	Available: boolType,
	RedirectTo: stringType,
	PathPattern: stringType,
	Except: texts,
	OnlyPattern: stringType,
	Rewrite: stringType,
	Protocol: stringType,
	Sticky: boolType,
	Allow: texts,
	Private: boolType,
	Auth: stringType,
	Users: namedValues,
	AuthBackend: stringType,
	AuthPath: stringType,
	AuthHeaders: texts,
	LimitRequests: intType,
	LimitSeconds: intType,
	Headers: namedValues,
	Compress: boolType,
	HoldSeconds: intType,
	Use: texts,
	Servers: sliceOf(
		structType("routes.Server", { Name: stringType, Address: stringType, Port: intType, Weight: intType }),
	),
	HaproxyServers: stringType,
});

const certificateType = structType("routes.Certificate", {
	Host: stringType,
	File: stringType,
	Source: stringType,
	NotAfter: stringType,
	Checksum: stringType,
});

const hostType = structType("routes.Host", {
	Name: stringType,
	NeedsCertificate: boolType,
	Certificate: pointerTo(certificateType),
	HTTP: sliceOf(pointerTo(routeType)),
	HTTPS: sliceOf(pointerTo(routeType)),
});

const balancerType = structType("routes.Balancer", {
	Bind: texts,
	HTTPPort: intType,
	HTTPSPort: intType,
	TCPPorts: sliceOf(intType),
	TrustedProxies: texts,
	User: stringType,
	AccessLog: boolType,
	OutputIsSocket: boolType,
	Partials: texts,
	PartialsChecksum: stringType,
	PrivateDomains: texts,
	PrivateNetworks: texts,
	ErrorPage: stringType,
	Folder: stringType,
	Jail: stringType,
	Socket: stringType,
	Map: stringType,
	CertificateList: stringType,
	Thumbprint: stringType,
	Hosts: sliceOf(hostType),
	ForwardsTLS: boolType,
	ForwardsAuth: boolType,
});

const types = { "routes.Route": routeType, "routes.Certificate": certificateType };

/** Returns `routes`, `certificates` and `balancer`. */
export function routeFunctions({ data, routes }: FunctionContext): FunctionFamily {
	const read = (name: string) => {
		if (routes === undefined) throw new Error(`${name}: the configuration has no routes block`);
		return data(routes) as RoutesRecord | undefined;
	};
	return {
		routes: goFunc(
			"func(...string) ([]*routes.Route, error)",
			(...words: string[]) => {
				if (words.length > 0 && words.join() !== "backends") throw new Error('routes: the only argument is "backends"');
				return read("routes")?.[words.length === 0 ? "routes" : "backends"] ?? [];
			},
			types,
		),
		certificates: goFunc(
			"func() ([]*routes.Certificate, error)",
			() => read("certificates")?.certificates ?? [],
			types,
		),
		balancer: goFunc("func() (any, error)", () => {
			const record = read("balancer")?.balancer;
			return record === undefined ? null : goPointer(balancerType, record);
		}),
	};
}
