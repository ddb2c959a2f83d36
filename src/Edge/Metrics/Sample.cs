namespace Baton.Edge.Metrics;

/// <summary>The current value of one series.</summary>
/// <param name="Value">The value.</param>
/// <param name="Labels">The label values, in the order of the metric's label names.</param>
public readonly record struct Sample(double Value, params string[] Labels);
