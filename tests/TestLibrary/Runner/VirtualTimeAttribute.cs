using System.Reflection;

namespace Baton.TestLibrary;

/// <summary>The project's tests run one after the other under a <see cref="VirtualClock"/>, unless they are marked as real-time.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class VirtualTimeAttribute : Attribute
{
    private const int RealThreads = 4;

    /// <summary>Each test runs a <see cref="VirtualClock"/> itself, always on one thread, and has no <see cref="TestMachine"/>.</summary>
    public bool HasOwnClocks { get; set; }

    /// <summary>The size of the thread pool while the project's tests run in virtual time.</summary>
    internal static int ThreadsOf(Assembly tests)
    {
        var hasOwnClocks = tests.GetCustomAttribute<VirtualTimeAttribute>() is { HasOwnClocks: true };
        return Environment.GetEnvironmentVariable("BATON_THREADS") == "real" && !hasOwnClocks ? RealThreads : 1;
    }
}

/// <summary>The test runs after those in virtual time, on real threads, timers and sockets.</summary>
/// <param name="reason">What it has that no virtual clock can drive, such as a child process or a native client.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class RealTimeAttribute(string reason) : Attribute
{
    public string Reason => reason;
}
