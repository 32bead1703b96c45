// All constants by which a node divides the time of its main thread. load-meter.ts has an overview.

export const loadLimits = {
  /** The thread is busy from this utilization on. */
  busy: 0.45,
  /** The dispatch window aims at this. A fuller thread would mostly add queueing for calls. */
  windowAim: 0.53,
  /** Passes grow apart beyond this utilization, and producers are slowed only near it. */
  saturated: 0.7,
  /** From this utilization on, slow writes are blamed on the thread, and not on the disk. */
  blamed: 0.8,
  /** A saturated thread is starved if it gets less than this share of a core within the window. */
  starvedCpuShare: 0.2,
  cpuWindowMs: 1_000,
  /** An attempt is late if it starts this long after it was due. Averages cover as long. */
  lateMs: 500,
  /** Fewer late starts make no peak, so that a node which hardly works is not excused by one. */
  latePerSecond: 100,
  /** After this much time in a peak, nothing is postponed any more. */
  postponeMsMax: 240_000,
  /** Work that cannot be interrupted begins only this long after a peak. */
  calmMs: 10_000,

  /**
   * The time between two passes of the schedulers. It lets the tasks of all shards share one log
   * write. Without it, at 1,000 tasks a second, each cost two writes and 1,900 µs of CPU.
   */
  passIntervalMs: 5,
  /** Passes are at least this far apart in a peak, because larger entries cost less per task. */
  peakPassIntervalMs: 15,
  /** The longest interval. A batch also leaves the dispatch window after it, committed or not. */
  batchMsMax: 250,
  /** The most by which the dispatch window, that interval or the producers' wait grows at once. */
  growth: 1.5,

  /** A slice of upkeep should take about this long. */
  sliceMs: 2,
  /** The most upkeep in one turn of the event loop. */
  turnMsMax: 20,
  /** The time that upkeep earns for each other millisecond, without debt and with a full one. */
  upkeepRatioMin: 0.03,
  upkeepRatioMax: 2,
  /** Early in a peak, the debt is raised to this power, so a small one earns almost nothing. */
  peakDebtPower: 8,
  /**
   * After a peak, upkeep regains the thread's spare time and then its whole claim, within these
   * multiples of the peak's length. A brief peak in a steady load therefore has a brief effect.
   */
  spareRecoveryPeaks: 0.25,
  recoveryPeaks: 3,
  /** The number of finished tasks that an idle node removes with each entry. */
  removalsPerEntry: 64,

  /** The bounds of the producers' wait for each created task. A shorter one is rounded to zero. */
  waitMsMin: 0.1,
  waitMsMax: 30,
  /** The wait shrinks to this share each second, and faster if the thread has time to spare. */
  waitDecay: 0.9,
} as const
