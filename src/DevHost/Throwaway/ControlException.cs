namespace Baton.DevHost.Throwaway;

/// <summary>A request to the <see cref="ControlServer"/> cannot be carried out. The message says why, and what to do.</summary>
internal sealed class ControlException(int status, string message) : Exception(message)
{
    public int Status { get; } = status;
}
