/** The names of the states in DescribeGroups and ListGroups. */
export type ClassicState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable';
