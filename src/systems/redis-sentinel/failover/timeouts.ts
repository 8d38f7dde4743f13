/**
 * The pause of a handover blocks the sentinels' pings. If they time out before the promotion, a second failover can
 * promote another replica, whose writes are then lost. This time covers the replica's catch-up and a usual promotion.
 */
export const MIN_DOWN_AFTER_MS = 5_000;
