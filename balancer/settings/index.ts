/** Defines and validates the balancer's settings, which are both its flags and the keys of a `routes` block. */

export { acmeDirectories } from "./acme.ts";
export { allCiphers, knownCiphers } from "./ciphers.ts";
export { type RoutesConfig, type RoutesLayer, routeSettings, routesConfig } from "./settings.ts";
