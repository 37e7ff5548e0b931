import template from "./default-hsts.ctmpl";
import type { RouteOption } from "./option.ts";

/** This option has no label. The balancer sets it on routes that it translates from nginx-proxy's variables. */
export const defaultHsts: RouteOption<true> = {
	meaning: "adds nginx-proxy's default `Strict-Transport-Security`, unless the application has set its own",
	describe: () => "HSTS",
	fields: (isOn) => ({ DefaultHSTS: isOn === true }),
	template,
};
