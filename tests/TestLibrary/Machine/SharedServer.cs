namespace Baton.TestLibrary;

/// <summary>A server that a project's tests share. One runs on the virtual network, and another on real sockets.</summary>
internal sealed class SharedServer(Func<Task<Uri>> start)
{
    private readonly Lazy<Task<Uri>> _virtual = new(() => Task.Run(start));
    private readonly Lazy<Task<Uri>> _real = new(() => Task.Run(start));

    /// <summary>Starts the server of the current test's network, unless it runs already.</summary>
    public Task<Uri> AddressAsync() => TestMachine.IsVirtual ? _virtual.Value : _real.Value;
}
