// The home of rate limits, under its former path.

export { type AllowanceRequest, RateLimiterHome } from './rate-limiter.ts'
