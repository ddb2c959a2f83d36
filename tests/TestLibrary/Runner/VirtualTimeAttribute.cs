using System.Reflection;
using Xunit.Sdk;

namespace Baton.TestLibrary;

/// <summary>The project's tests run one after the other in a <see cref="VirtualRunner"/>, unless they are marked as real-time.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class VirtualTimeAttribute : BeforeAfterTestAttribute
{
    /// <summary>Each test runs a <see cref="VirtualClock"/> itself, always on one thread, and has no <see cref="TestMachine"/>.</summary>
    public bool HasOwnClocks { get; set; }

    // Without a context, xunit continues a test on a new thread, which the clock would not wait for. The base class uses the pool.
    public override void Before(MethodInfo methodUnderTest) =>
        SynchronizationContext.SetSynchronizationContext(SynchronizationContext.Current ?? new());
}

/// <summary>The test runs in the test host, on real threads, timers and sockets.</summary>
/// <param name="reason">What it has that no virtual clock can drive, such as a child process or a native client.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class RealTimeAttribute(string reason) : Attribute
{
    public string Reason => reason;
}
