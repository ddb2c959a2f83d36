namespace Baton.Core.Pairs.Configuration;

/// <summary>Addresses of clusters. A configuration keeps each as it was written; what they mean is compared here.</summary>
public static class ClusterAddress
{
    /// <summary>
    /// The one text of every way to write an address: its scheme and host in small letters, without the scheme's own port and without a
    /// slash at the end. <c>host:port</c> is https. What is no address stays as it is.
    /// </summary>
    public static string? Normal(string? address)
    {
        var absolute = address?.Contains("://", StringComparison.Ordinal) == false ? $"https://{address}" : address;
        return Uri.TryCreate(absolute, UriKind.Absolute, out var uri) ? uri.AbsoluteUri.TrimEnd('/') : address;
    }
}
