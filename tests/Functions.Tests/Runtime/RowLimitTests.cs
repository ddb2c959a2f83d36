using System.Security.Cryptography;
using Azure.Data.Tables;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Baton.Storage.Tables;

namespace Baton.Functions.Tests.Runtime;

public sealed class RowLimitTests
{
    // Random bytes do not compress below their own size.
    [Fact]
    public void A_row_holds_a_value_near_its_limit_and_the_error_for_a_larger_one_names_it()
    {
        var row = new TableEntity("p", "r");
        var fitting = RandomNumberGenerator.GetBytes(LargeValue.MaxStoredBytes * 9 / 10);
        row.SetValue(fitting);
        Assert.Equal(fitting, row.GetRequired<byte[]>());

        var error = Assert.Throws<ApiException>(() => row.SetValue(RandomNumberGenerator.GetBytes(LargeValue.MaxStoredBytes + 1))).Error;

        Assert.Equal((ApiErrorCode.PayloadTooLarge, "table_row_bytes"), (error.Code, error.LimitName));
    }
}
