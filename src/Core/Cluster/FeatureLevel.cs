namespace Baton.Core.Cluster;

/// <summary>
/// What a node can read and lead, named after the release that added it. Each level includes the lower ones. It is derived from the flags
/// of the node's last join, and is neither stored nor sent.
/// </summary>
public enum FeatureLevel
{
    /// <summary>0.1.0 and 0.2.0.</summary>
    Initial,

    /// <summary>0.3.0.</summary>
    Version03,

    /// <summary>0.4.0 and later.</summary>
    Version04,
}
