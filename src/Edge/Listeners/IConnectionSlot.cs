namespace Baton.Edge.Listeners;

/// <summary>A feature of each connection, by which its protocol says whether a full listener may close it for a new one.</summary>
public interface IConnectionSlot
{
    /// <summary>The listener's connections as a share of its limit.</summary>
    public double ListenerUsage { get; }

    /// <summary>The connection is in use, and stays.</summary>
    public void Keep();

    /// <summary>The connection may be replaced, as it may right after it was accepted.</summary>
    public void Offer();
}
