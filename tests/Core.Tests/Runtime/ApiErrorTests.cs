using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Runtime;

public sealed class ApiErrorTests
{
    [Fact]
    public void A_detail_that_names_something_very_long_keeps_what_is_wrong_and_what_to_do()
    {
        var detail = $"there is no topic {new string('t', 8_000_000)}: create it first";
        ApiError[] errors =
            [ApiError.Conflict(detail), ApiError.Conflict("short") with { Detail = detail }, new ApiException(ApiErrorCode.NotFound, detail).Error];
        foreach (var error in errors)
        {
            Assert.Equal(ApiError.MaxDetailLength, error.Detail.Length);
            Assert.StartsWith("there is no topic ttt", error.Detail, StringComparison.Ordinal);
            Assert.EndsWith("ttt: create it first", error.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Any_other_stays_as_it_is()
    {
        var detail = new string('x', ApiError.MaxDetailLength);
        Assert.Equal(detail, ApiError.InvalidArgument(detail).Detail);
    }
}
