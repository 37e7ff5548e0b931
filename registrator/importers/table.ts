/**
 * Lists what disco does with every label, variable and file of Traefik 2 and 3, nginx-proxy and acme-companion. The
 * translators look up names here, and scripts/labels-document.ts generates the manual's page from this table.
 *
 * Each row has a list of names and a note. The notes of `disables` and `warns` rows also appear in messages, after
 * "NAME is not translated: ". `unknown` is the outcome of names without a row, where `closes` disables the route.
 */
import {
	headerOption,
	toggledHeader,
	translateAddPrefix,
	translateCors,
	translateCustomHeader,
	translateForwardAuth,
	translateHsts,
	translateRateLimit,
	translateStripPrefix,
} from "./middleware-options.ts";
import { disables, ignored, type Section, translated, warns } from "./rows.ts";
import { translateRedirectRegex } from "./traefik-redirects.ts";
import { isFalse } from "./translation.ts";

const unlessFalse = { unless: ["false"] };

const container: Section = {
	title: "Traefik: containers",
	introduction:
		"These labels begin with `traefik.`. If an unknown label looks like a mistyped router or middleware label, the router named in the label is disabled. If the label names no router, all of the container's routers are disabled.",
	unknown: "warns",
	rows: [
		translated("enable", "`false` excludes the container. A container without this label is included"),
		translated(
			"docker.network",
			"chooses the network if the container is reached at its own address. `SERVICE_NETWORK` and `-network` override it",
		),
		warns("docker.allownonrunning", "the routes of a stopped container are removed after ten minutes", unlessFalse),
		warns("tcp.*", "TCP routers are not served; set `SERVICE_<port>_ROUTE` to a `tcp://` or `tls://` address"),
		warns("udp.*", "UDP routers are not served; publish the port"),
		warns("tls.stores.*", "the balancer has no default certificate"),
		warns(
			"frontend.* backend backend.* port protocol weight domain tags",
			"it is a Traefik 1 label, which Traefik 2 and 3 also ignore",
		),
		ignored("docker.lbswarm swarm.{network,lbswarm}", "Traefik reads them only for Swarm services"),
	],
};

const router: Section = {
	title: "Traefik: routers",
	introduction: "These labels begin with `traefik.http.routers.NAME.`.",
	unknown: "closes",
	rows: [
		translated(
			"rule",
			"`Host`, `Path`, `PathPrefix`, `&&`, `||` and parentheses become `ROUTE`, and a `HostRegexp` that matches any single DNS label becomes a wildcard if the rule has no path. Alternatives without a host are left out with a warning. `Path` matches one path, and leaves longer ones to other routes. Other matchers and `!` disable the route. A router without a rule needs `DISCO_TRAEFIK_DEFAULT_RULE`",
		),
		translated("priority", "see [priorities](#priorities)"),
		translated(
			"entrypoints",
			"`web` and `http` mean HTTP, and `websecure` and `https` mean HTTPS. If a router has both, HTTP is redirected with a warning until the import has determined whether Traefik served plain HTTP. Any other entry point may be private, so it disables the route unless it is listed in `DISCO_TRAEFIK_ENTRY_POINTS`",
		),
		translated(
			"tls tls.certresolver tls.domains*",
			"turn on HTTPS, with a certificate for each host. If the router has only an HTTP entry point, these labels disable the route",
		),
		translated("middlewares", "see [middlewares](#traefik-middlewares)"),
		translated(
			"service",
			"chooses a service of the same container. A router for one of Traefik's internal services, such as `api@internal`, is left out. Any other service disables the route",
		),
		translated(
			"tls.options",
			"becomes `ROUTE_USE=tls-NAME`. The route is disabled until the import has confirmed that the options do not require client certificates",
		),
		disables("parentrefs", "the parent router may apply protections that the route would lack"),
		translated(
			"rulesyntax",
			"both syntaxes are accepted, unless `DISCO_TRAEFIK_RULE_SYNTAX` is `v3` and this label is not `v2`",
		),
		ignored("observability.{accesslogs,metrics,tracing,traceverbosity}", "the balancer has its own log and metrics"),
	],
};

const service: Section = {
	title: "Traefik: services",
	introduction:
		"These labels begin with `traefik.http.services.NAME.`. A health check is left out with a warning if it cannot be translated completely, or if the container has its own `SERVICE_CHECK_*`.",
	unknown: "warns",
	rows: [
		translated("loadbalancer.server.port", "is the port (default: the lowest one)"),
		translated("loadbalancer.server.scheme", "becomes `ROUTE_PROTOCOL`. The container's certificate is not verified"),
		translated("loadbalancer.server.weight", "becomes `ROUTE_WEIGHT`"),
		translated("loadbalancer.sticky loadbalancer.sticky.cookie", "become `ROUTE_STICKY`"),
		translated(
			"loadbalancer.sticky.cookie.{httponly,secure}",
			"become `ROUTE_STICKY`, whose cookie is always `HttpOnly`, and `Secure` with HTTPS",
		),
		translated(
			"loadbalancer.healthcheck.{path,method,scheme,hostname,port,mode,interval,timeout}",
			"become a [check](../reference/services.md#health-checks) with HTTP, HTTPS or gRPC. A different `port` requires `-internal`",
		),
		translated(
			"loadbalancer.healthcheck.{status,followredirects}",
			"are translated if they expect a status from 200 to 299 after all redirects. Any status in that range then passes",
		),
		translated("middlewares", "are added to each router's middlewares"),
		disables("loadbalancer.server.url", "a route can forward requests only to its own container"),
		disables("weighted.* mirroring.* failover.* highestrandomweight.*", "a route has only one service"),
		warns("loadbalancer.healthcheck.headers.*", "a check sends no additional headers, because they may be secrets"),
		warns("loadbalancer.healthcheck.unhealthyinterval", "a check has only one interval"),
		warns("loadbalancer.passivehealthcheck.*", "the balancer ejects outliers by its own rules"),
		warns(
			"loadbalancer.sticky.cookie.{name,domain,path,maxage,samesite}",
			"the `ROUTE_STICKY` cookie has its own name and attributes",
		),
		warns("loadbalancer.passhostheader", "the container always receives the client's `Host`", { unless: ["true"] }),
		warns("loadbalancer.strategy", "the balancer uses weighted round-robin", { unless: ["wrr"] }),
		warns("loadbalancer.serverstransport", "the balancer connects with its own timeouts, and without certificates"),
		ignored("loadbalancer.responseforwarding.flushinterval", "responses are forwarded immediately"),
		ignored("loadbalancer.server.preservepath", "it applies only to `url`"),
	],
};

const middleware: Section = {
	title: "Traefik: middlewares",
	introduction: `These labels begin with \`traefik.http.middlewares.NAME.\`. Middlewares that are defined in files or on other running containers have the same outcomes.
A middleware that fails closed, that is unknown, or that sets an option a second time becomes \`ROUTE_USE=NAME\`. The route returns 503 until you or [the import](traefik-import.md) have
written an option set or a [partial](../reference/balancer.md#extending-the-template) of that name.`,
	unknown: "closes",
	rows: [
		translated("chain.middlewares", "is replaced by its members"),
		translated("redirectscheme.{scheme,permanent}", "become the 308 redirect that every HTTPS route has", {
			options: ({ settings }) =>
				settings.get("redirectscheme.scheme")?.toLowerCase() === "https" ? { https_only: "true" } : undefined,
		}),
		translated("headers.{sslredirect,ssltemporaryredirect}", "become the same redirect", {
			options: ({ value }) => (isFalse(value) ? {} : { https_only: "true" }),
		}),
		translated(
			"redirectregex.{regex,replacement,permanent}",
			"become `ROUTE_REDIRECT` if they redirect a whole host to another host or to a fixed URL, such as `www.example.com` to `example.com`. Nextcloud's redirect of `/.well-known/caldav` and `carddav` becomes a separate route if it is defined in labels. Nextcloud's redirect is skipped with a warning if it is defined in a file or uses `replacepathregex`",
			{ options: translateRedirectRegex },
		),
		translated("ipallowlist.sourcerange ipwhitelist.sourcerange", "become `ROUTE_ALLOW`", {
			options: ({ value }) => ({ allow: value }),
		}),
		translated(
			"basicauth.{users,usersfile,realm}",
			"become `ROUTE_AUTH=NAME`. The import stores the users in `disco/routes/users/NAME`, because every client may read Meta",
			{ options: ({ middleware }) => ({ auth: middleware }) },
		),
		translated("basicauth.removeheader", "removes `Authorization`", {
			options: ({ value, middleware }) => ({
				auth: middleware,
				...(!isFalse(value) && { request_header_authorization: "" }),
			}),
		}),
		translated(
			"forwardauth.{address,authresponseheaders,authrequestheaders}",
			"become `ROUTE_FORWARD_AUTH`, `ROUTE_FORWARD_AUTH_HEADERS` and `ROUTE_FORWARD_AUTH_SENDS`. The address must begin with `http://` and the name of a service, or of a container that has a route at that port. If forward auth follows `stripprefix`, it sees the stripped path. If it follows `addprefix`, the route is disabled",
			{ options: translateForwardAuth },
		),
		translated(
			"forwardauth.{trustforwardheader,addauthcookiestoresponse}",
			"need no option: the forward auth service always sees the route's host and the client's address, and its cookies always reach the client",
			{ options: translateForwardAuth },
		),
		translated("ratelimit.{average,period}", "become `ROUTE_LIMIT`", { options: translateRateLimit }),
		translated(
			"stripprefix.prefixes",
			"becomes `ROUTE_REWRITE` if it strips the rule's path, and otherwise `ROUTE_STRIP`",
			{
				options: translateStripPrefix,
			},
		),
		translated(
			"addprefix.prefix",
			"becomes `ROUTE_REWRITE` if the rule has at most one path. It cannot become an option set",
			{
				options: translateAddPrefix,
			},
		),
		translated("buffering.maxrequestbodybytes", "becomes `ROUTE_BODY_MAX`", {
			options: ({ value }) => (value === "0" ? {} : { body_max: value }),
		}),
		translated(
			"headers.customrequestheaders.*",
			"become `ROUTE_REQUEST_HEADER_*`. Header values may be secrets, and every client can read Meta, so most headers need the import. The exceptions are `X-Forwarded-Proto`, `-Host`, `-Port` and the like",
			{ options: translateCustomHeader },
		),
		translated(
			"headers.accesscontrol{alloworiginlist,allowcredentials,allowmethods,allowheaders,exposeheaders,maxage} headers.addvaryheader",
			"become `ROUTE_CORS` and its headers. Without an origin, the container handles preflights itself",
			{ options: translateCors },
		),
		translated("compress", "becomes `ROUTE_COMPRESS`", { options: ({ value }) => ({ compress: value }) }),
		translated("headers.customresponseheaders.*", "become `ROUTE_HEADER_*`", {
			options: translateCustomHeader,
		}),
		translated(
			"headers.{stsseconds,stsincludesubdomains,stspreload,forcestsheader}",
			"set `Strict-Transport-Security`",
			{
				options: translateHsts,
			},
		),
		translated("headers.{framedeny,customframeoptionsvalue}", "set `X-Frame-Options`", {
			options: toggledHeader("x-frame-options", "DENY", "framedeny", "customframeoptionsvalue"),
		}),
		translated("headers.{browserxssfilter,custombrowserxssvalue}", "set `X-XSS-Protection`", {
			options: toggledHeader("x-xss-protection", "1; mode=block", "browserxssfilter", "custombrowserxssvalue"),
		}),
		translated("headers.contenttypenosniff", "sets `X-Content-Type-Options`", {
			options: toggledHeader("x-content-type-options", "nosniff", "contenttypenosniff"),
		}),
		translated(
			"headers.{contentsecuritypolicy,contentsecuritypolicyreportonly,referrerpolicy,permissionspolicy,featurepolicy}",
			"set the header of that name",
			{
				options: ({ key, value }) =>
					headerOption(key.replace("headers.", "").replaceAll(/\B(?=security|policy|report|only)/g, "-"), value),
			},
		),
		disables(
			"ipallowlist.ipstrategy* ipwhitelist.ipstrategy*",
			"only `-trusted-proxies` determines the client's address",
		),
		disables("basicauth.headerfield", "the balancer does not set this header, so clients could forge it"),
		disables("digestauth.*", "the balancer supports only basic authentication"),
		disables(
			"forwardauth.authresponseheadersregex",
			"the forward auth service may set only headers that are listed by name",
		),
		disables(
			"forwardauth.{forwardbody,preserverequestmethod}",
			"the forward auth service receives a GET request without a body",
			unlessFalse,
		),
		disables("forwardauth.tls.*", "the balancer calls the forward auth service over plain HTTP"),
		disables(
			"passtlsclientcert.*",
			"the balancer does not ask for client certificates, so clients could forge the header",
		),
		disables("ratelimit.sourcecriterion.* inflightreq.*", "`ROUTE_LIMIT` can only limit the request rate per client"),
		disables("encodedcharacters*", "the balancer passes encoded characters through"),
		disables("headers.accesscontrolalloworiginlistregex", "`ROUTE_CORS` needs a list of origins"),
		disables("headers.allowedhosts", "without this option, the route could accept requests that Traefik rejected"),
		disables("headers.sslforcehost", "the redirect may be meant to keep clients away from a host", unlessFalse),
		disables("redirectscheme.port", "the redirect leads only to the balancer's own port", { unless: ["443"] }),
		disables("headers.isdevelopment", "it changes the meaning of the other labels", unlessFalse),
		disables(
			"replacepath.* replacepathregex.* stripprefixregex.*",
			"without this middleware, requests would reach different paths in the container",
		),
		disables("plugin.*", "the balancer does not support plugins"),
		warns("ipallowlist.rejectstatuscode", "rejected clients receive a 403", { unless: ["403"] }),
		warns("headers.sslhost", "the redirect to HTTPS keeps the host"),
		warns("buffering.maxresponsebodybytes", "the balancer does not limit the size of responses", { unless: ["0"] }),
		warns("forwardauth.authsigninurl", "the client gets the forward auth service's own response"),
		warns(
			"ratelimit.burst",
			"a client may send all `ratelimit.average` requests of a period in one burst. A lower burst takes effect only if it is at least half the number of requests allowed per second",
		),
		warns("ratelimit.redis.*", "each balancer counts requests separately"),
		warns(
			"compress.{encodings,defaultencoding,includedcontenttypes,excludedcontenttypes,minresponsebodybytes}",
			"`ROUTE_COMPRESS` uses gzip for all common text types",
			{ options: () => ({ compress: "true" }) },
		),
		warns("headers.publickey", "browsers no longer pin keys"),
		warns(
			"retry.{attempts,initialinterval,timeout,status,maxrequestbodybytes,disableretryonnetworkerror,retrynonidempotentmethod}",
			"only failed connections are retried",
		),
		warns("buffering.{memrequestbodybytes,memresponsebodybytes,retryexpression}", "bodies are streamed as they arrive"),
		warns(
			"circuitbreaker.{expression,checkperiod,fallbackduration,recoveryduration,responsecode}",
			"only checks and outlier ejection take an instance out of its route",
		),
		warns(
			"errors.{status,service,query,statusrewrites.*,errorrequestheaders}",
			"clients get the container's own errors",
		),
		warns("contenttype contenttype.autodetect", "the balancer never guesses a content type", unlessFalse),
		warns("grpcweb.alloworigins", "gRPC-Web is not converted to gRPC"),
		ignored(
			"headers.{hostsproxyheaders,sslproxyheaders.*}",
			"only `-trusted-proxies` determines which proxy headers are trusted",
		),
		ignored("stripprefix.forceslash", "the rest of the path always begins with a slash"),
		ignored(
			"forwardauth.{headerfield,maxbodysize,maxresponsebodysize,preservelocationheader}",
			"the forward auth response reaches the client unchanged, and users are not logged",
		),
	],
};

const traefikFiles: Section = {
	title: "Traefik: its own configuration",
	introduction:
		"[The import](traefik-import.md) reads Traefik's files, options and variables. Without the import, disco reports where these settings may have mattered.",
	rows: [
		disables(
			"http.* tls.options.NAME",
			"a router that refers to a middleware, service or TLS option from a file is disabled",
		),
		warns(
			"entryPoints.NAME.http.{tls,redirections}",
			"a router with neither `tls` nor `entrypoints` serves plain HTTP, with a warning",
		),
		warns(
			"entryPoints.NAME.http.middlewares tls.options.default",
			"the registrator logs a warning for each container with an unprotected route. Give such a container an option like `SERVICE_ROUTE_AUTH`",
		),
		warns(
			"providers.docker.defaultRule",
			"a container or router without a rule is reported, unless the registrator has this template in `DISCO_TRAEFIK_DEFAULT_RULE`. The template may use `normalize`, `lower`, `default`, `trimPrefix` and `trimSuffix`",
		),
		ignored(
			"providers.docker.{exposedByDefault,constraints,network}",
			"use the registrator's `-only label=traefik.enable=true` and `-network`",
		),
		ignored("entryPoints.NAME.forwardedHeaders.*", "use `-trusted-proxies`"),
		ignored("certificatesResolvers.* tls.certificates acme.json", "see [certificates](../reference/certificates.md)"),
		ignored("api.* accessLog.* log.* metrics.* tracing.* ping.*", "they apply only to Traefik itself"),
	],
};

const nginxVariables: Section = {
	title: "nginx-proxy: variables of containers",
	introduction:
		"A variable counts as unknown if it begins with `VIRTUAL_` or `LETSENCRYPT_`, or looks like a misspelling of a name in this table. All other variables belong to the application.",
	unknown: "warns",
	rows: [
		translated(
			"VIRTUAL_HOST VIRTUAL_PATH",
			"become `ROUTE` and the name of the service. A wildcard matches one DNS label, and regular expressions are reported as problems",
		),
		translated("VIRTUAL_PORT", "is the port (default: the only one, or else 80)"),
		translated("VIRTUAL_DEST", "becomes `ROUTE_REWRITE`"),
		translated(
			"VIRTUAL_PROTO",
			"becomes `ROUTE_PROTOCOL`. Values other than `http`, `https` and `grpc` disable the route",
		),
		translated("NETWORK_ACCESS", "`internal` becomes `ROUTE_ALLOW` with the private networks"),
		translated("ACME_HOST LETSENCRYPT_HOST CERT_NAME HTTPS_METHOD", "choose HTTPS, HTTP or both for each host"),
		translated(
			"HSTS",
			"sets `Strict-Transport-Security`. Without the variable, HTTPS responses that lack the header get `max-age=31536000`. A value on nginx-proxy's own container is not read",
		),
		disables("VIRTUAL_HOST_MULTIPORTS", "set `SERVICE_<port>_ROUTE` for each port"),
		disables("EXTERNAL_HTTP_PORT", "a port other than 80 may be meant to be private", { unless: ["80"] }),
		disables("EXTERNAL_HTTPS_PORT", "a port other than 443 may be meant to be private", { unless: ["443"] }),
		warns("SSL_POLICY", "all hosts accept TLS 1.2 and 1.3", { unless: ["mozilla-intermediate"] }),
		warns("ENABLE_HTTP_ON_MISSING_CERT", "an HTTPS route never falls back to HTTP", unlessFalse),
		warns("ACME_HTTP_CHALLENGE_LOCATION", "the balancer handles the ACME challenges of HTTPS routes itself", {
			unless: ["true", "legacy"],
		}),
		warns(
			"ACME_{CA_URI,CHALLENGE,EAB_KID,EAB_HMAC_KEY,CERT_PROFILE,PREFERRED_CHAIN,OCSP} ACMESH_DNS_API_CONFIG ZEROSSL_API_KEY LETSENCRYPT_TEST",
			"the balancer orders all certificates in the same way",
			unlessFalse,
		),
		warns(
			"ACME_{PRE_HOOK,POST_HOOK,RESTART_CONTAINER} LETSENCRYPT_RESTART_CONTAINER",
			"a new certificate runs no command and restarts no container",
			unlessFalse,
		),
		ignored(
			"ACME_{EMAIL,KEYSIZE,SINGLE_DOMAIN_CERTS,RENEW_AFTER,RENEW_PRIVATE_KEYS} LETSENCRYPT_{EMAIL,KEYSIZE,SINGLE_DOMAIN_CERTS}",
			"the balancer has one account, and renews a certificate for each host",
		),
		ignored("SERVER_TOKENS", "the balancer does not reveal its version"),
		ignored("VIRTUAL_ROOT", "it applies only to FastCGI"),
		ignored("VIRTUAL_ENV*", "they belong to Python's virtual environments"),
	],
};

const nginxLabels: Section = {
	title: "nginx-proxy: labels of containers",
	introduction: "These labels begin with `com.github.nginx-proxy.nginx-proxy.`.",
	unknown: "warns",
	rows: [
		disables("ssl_verify_client", "the balancer does not ask for client certificates", { unless: ["off"] }),
		warns("loadbalance", "the balancer uses round-robin; set `SERVICE_ROUTE_STICKY` for sticky sessions"),
		warns("http2.enable", "HTTPS always offers HTTP/2", { unless: ["true"] }),
		warns("http3.enable", "HTTP/3 is enabled for the whole balancer, with DISCO_HTTP3", unlessFalse),
		warns("non-get-redirect", "the redirect to HTTPS has status 308", { unless: ["308"] }),
		warns("debug-endpoint", "use `disco routes URL`", unlessFalse),
		ignored(
			"keepalive trust-default-cert nginx",
			"the balancer manages its connections, and has no default certificate",
		),
	],
};

const nginxFiles: Section = {
	title: "nginx-proxy: its own configuration",
	introduction: `The balancer looks for the directories \`certs\`, \`htpasswd\` and \`vhost.d\` in \`/etc/nginx\`. The directory of \`-certificates\` counts as \`certs\`, and the other two may be next to it.
Only file names are read, up to 10,000 per directory. As long as the balancer finds neither \`htpasswd\` nor \`vhost.d\`, each route has a warning. An empty directory silences that warning.`,
	rows: [
		translated(
			"certs/HOST.{crt,key,chain.pem}",
			"are used for HTTPS routes if `-certificates` names their directory. A route with only HTTP gets a warning",
		),
		disables("certs/HOST.ca.crt certs/ca.crt", "if either file exists, nginx-proxy requires client certificates"),
		disables(
			"htpasswd/HOST htpasswd/HOST_HASH",
			"the route is enabled once it has `ROUTE_AUTH` or `ROUTE_FORWARD_AUTH`",
		),
		disables(
			"vhost.d/HOST vhost.d/HOST_* vhost.d/default vhost.d/default_location",
			"these files may contain rules that reject clients. The route is enabled once the file is removed or the route has `ROUTE_USE`",
		),
		ignored("certs/HOST.crl.pem certs/ca.crl.pem", "they apply only to client certificates"),
		ignored("certs/HOST.dhparam.pem dhparam.pem DHPARAM_{BITS,SKIP}", "the balancer needs no such parameters"),
		ignored(
			"conf.d/* toplevel.conf.d/* proxy.conf network_internal.conf 50x.html nginx.tmpl",
			"disco cannot see these files. Recreate their settings in [partials](../reference/balancer.md#extending-the-template). If you narrowed the internal network, set `SERVICE_ROUTE_ALLOW`",
		),
		ignored(
			"HTTP_PORT HTTPS_PORT ENABLE_IPV6 TRUST_DOWNSTREAM_PROXY DISABLE_ACCESS_LOGS LOG_{FORMAT,FORMAT_ESCAPE,JSON} DOCKER_*",
			"these are variables of nginx-proxy itself. Use the [options of the balancer](../reference/command-line.md#disco-template-balancer) and the registrator",
		),
		ignored(
			"DEFAULT_{HOST,ROOT} DEBUG_ENDPOINT ENABLE_{HTTP2,HTTP3,PROXY_PROTOCOL} NON_GET_REDIRECT TRUST_DEFAULT_CERT PREFER_IPV6_NETWORK RESOLVERS SHA1_UPSTREAM_NAME NGINX_CONTAINER_LABEL ACME_HTTP_CHALLENGE_ACCEPT_UNKNOWN_HOST",
			"disco cannot see these variables of nginx-proxy itself, nor the defaults that it sets for container variables",
		),
	],
};

export const table = { container, router, service, middleware, traefikFiles, nginxVariables, nginxLabels, nginxFiles };
