using Baton.Core.Runtime.Json;

namespace Baton.Core.Monitoring.Overview;

/// <summary><c>POST /status/usage</c>: asks a leader for the size and the recent writes of its partitions.</summary>
/// <param name="FirstStep">Steps of 5 s since the Unix epoch.</param>
/// <param name="Topics">Channels by topic id.</param>
public sealed record UsageRequest(long FirstStep, IReadOnlyDictionary<long, string[]> Topics) : IRequestBody;

/// <summary>The response to a <see cref="UsageRequest"/>, by topic id.</summary>
public sealed record UsageResponse(IReadOnlyDictionary<long, LeaderUsage> Topics);

/// <summary>Sums over one leader's partitions of a topic.</summary>
/// <param name="Partitions">How many of the channels it leads.</param>
/// <param name="SizeBytes">Their bytes in the storage account.</param>
/// <param name="CompleteFromStep">From this step on it has counted every write to them.</param>
/// <param name="Messages">In each step; empty if there were none.</param>
/// <param name="Bytes">Their bytes.</param>
public sealed record LeaderUsage(int Partitions, long SizeBytes, long CompleteFromStep, long[] Messages, long[] Bytes);
