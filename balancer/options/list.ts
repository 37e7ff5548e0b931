import { memoizeByObject } from "../../lib/collections/memoize.ts";
import { allow } from "./allow.ts";
import { auth } from "./auth.ts";
import { balance } from "./balance.ts";
import { bodyMax } from "./body-max.ts";
import { callers } from "./callers.ts";
import { compress } from "./compress.ts";
import { cors } from "./cors.ts";
import { defaultHsts } from "./default-hsts.ts";
import { eject } from "./eject.ts";
import { exact } from "./exact.ts";
import { except } from "./except.ts";
import { failover } from "./failover.ts";
import { forwardAuth } from "./forward-auth.ts";
import { forwardAuthHeaders } from "./forward-auth-headers.ts";
import { forwardAuthSends } from "./forward-auth-sends.ts";
import { headers } from "./headers.ts";
import { hiddenPaths } from "./hidden-paths.ts";
import { hold } from "./hold.ts";
import { httpsOnly } from "./https-only.ts";
import { leftToOthers } from "./left-to-others.ts";
import { limit } from "./limit.ts";
import type { RouteOption } from "./option.ts";
import { prefer } from "./prefer.ts";
import { probe } from "./probe.ts";
import { protocol } from "./protocol.ts";
import { proxyProtocol } from "./proxy-protocol.ts";
import { redirect } from "./redirect.ts";
import { redirectFrom } from "./redirect-from.ts";
import { requestHeaders } from "./request-headers.ts";
import { reuseConnections } from "./reuse-connections.ts";
import { rewrite } from "./rewrite.ts";
import { secureHeaders } from "./secure-headers.ts";
import { sticky } from "./sticky.ts";
import { strip } from "./strip.ts";
import { timeout } from "./timeout.ts";
import { traefik } from "./traefik.ts";
import { use } from "./use.ts";
import { weight } from "./weight.ts";

/** All route options, in the order in which they act on a request. */
const list = {
	traefik,
	httpsOnly,
	redirectFrom,
	callers,
	allow,
	except,
	exact,
	leftToOthers,
	hiddenPaths,
	limit,
	cors,
	auth,
	forwardAuth,
	forwardAuthHeaders,
	forwardAuthSends,
	bodyMax,
	use,
	redirect,
	rewrite,
	strip,
	requestHeaders,
	secureHeaders,
	defaultHsts,
	headers,
	sticky,
	compress,
	timeout,
	hold,
	weight,
	prefer,
	balance,
	failover,
	eject,
	probe,
	reuseConnections,
	protocol,
	proxyProtocol,
};

type Key = keyof typeof list;

/** The options of a route that differ from their defaults. */
export type RouteOptions = { readonly [K in Key]?: (typeof list)[K] extends RouteOption<infer V> ? V : never };

export const allOptions = Object.entries<RouteOption<unknown>>(list).map(([key, option]) => ({
	...option,
	key: key as Key,
}));

/** Returns the definitions of the options that are set on a route. */
export const optionsIn = memoizeByObject(
	(options: RouteOptions): Readonly<typeof allOptions> => allOptions.filter(({ key }) => options[key] !== undefined),
);

/** Returns whether a route admits only certain clients, for example by their address or a login. */
export const isProtected = (options: RouteOptions) => optionsIn(options).some(({ rejects }) => rejects === "clients");

/** Returns whether an option has template lines for nginx, or needs no template lines at all. */
export const worksWithNginx = ({ template }: RouteOption<unknown>) => template?.includes('define "nginx ') ?? true;
