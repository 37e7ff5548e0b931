/**
 * A service needs one of these keys in its Meta to have a route. They are listed individually, because the API's filter
 * expressions cannot match keys by prefix.
 */
export const routeMetaKeys = ["route", "ROUTE", "Route", "route_1", "route_2", "route_3", "route_problem"] as const;
