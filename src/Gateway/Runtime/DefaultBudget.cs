using Baton.Edge.Bodies;

namespace Baton.Gateway.Runtime;

/// <summary>
/// The default of a gateway's three memory budgets: small requests, large requests and responses. Together they take half of the heap.
/// The other half is for connections, decompressed batches, pooled buffers and garbage.
/// </summary>
internal static class DefaultBudget
{
    /// <summary>Without a container's limit .NET reports the whole machine's memory, which the gateway shares with others.</summary>
    private const long MaxBytes = 256L * 1024 * 1024;

    /// <summary>For this process. In a container, .NET limits the heap to three quarters of the memory limit.</summary>
    public static long Bytes { get; } = Within(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>For a heap of at most <paramref name="heapBytes"/>. The longest HTTP body always fits.</summary>
    public static long Within(long heapBytes) => Math.Clamp(heapBytes / 6, BodyLimits.BodyBytes, MaxBytes);
}
